#pragma once
// The frames of a load over STOMP 1.2, with the same content as over 0-9-1. The functions that scan
// return the size of the whole frames at the beginning of `bytes`, and throw Failure at an ERROR.
// Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "tests/bench/confirm_window.h"
#include "tests/bench/publish_batch.h"
#include "tests/bench/shared_load.h"

namespace bench {

// Stands for the ten digits of a message's timestamp, until store_stomp_number() writes them.
inline constexpr std::string_view kStompNumber = "@@@@@@@@@@";
void store_stomp_number(char* to, std::uint32_t number);

// The frame asks for a receipt unless the form is settled.
void append_send(std::string& out, const PublishForm& form, std::string_view routing_key,
                 const amqp::PropertyList& properties, std::string_view body);
// Names the receipt of such a frame, if it has one.
void number_send(char* frame, std::uint32_t number);
// In `window`, a message's tag is its number plus 1.
std::size_t scan_receipts(std::string_view bytes, ConfirmWindow& window, Counters& counters);

class StompReceiver {
 public:
  // One ACK covers `ack_every` deliveries. With 0, the broker expects none.
  explicit StompReceiver(std::uint32_t ack_every) : ack_every_(ack_every) {}

  std::string subscription(const std::string& queue, std::uint16_t prefetch) const;
  // Appends ACK frames to `output`, and adds the messages to `delivered`.
  std::size_t scan(std::string_view bytes, std::string& output, std::uint64_t& delivered);

 private:
  std::uint32_t ack_every_;
  std::uint32_t unacked_ = 0;
};

}  // namespace bench
