#pragma once
// Publishes encoded once and sent over and over: basic.publish, header and body frames of many
// messages one behind the other, so that one write carries thousands of small messages.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "tests/bench/protocol.h"

namespace bench {

// Application traffic replaces these at the end of a routing key with a new number in each message.
inline constexpr char kKeyDigit = '#';

struct PublishForm {
  std::string exchange;
  std::vector<std::string> routing_keys;  // taken in turn; at least one
  std::size_t body_size = 0;
  bool persistent = false;
  std::uint32_t frame_max = 131072;
  int priorities = 0;                    // 0: none; otherwise each of 0 to this - 1, mixed
  std::vector<std::string> expirations;  // mixed too; an empty one is none
  bool varied = false;                   // each has its own message id and headers
  // Each message has its own ids, timestamp and six headers, as Celery or Spring send them.
  bool as_applications = false;
  std::size_t largest_body_size = 0;  // If this is larger than body_size, the sizes are mixed.
  Protocol protocol = Protocol::kAmqp091;
  bool is_settled = false;  // In AMQP 1.0 and STOMP, the broker does not answer the messages.
};

class PublishBatch {
 public:
  // As many messages as fit in `bytes`, at least one, and whole rounds of the routing keys when
  // these fit.
  PublishBatch(const PublishForm& form, std::size_t bytes);

  std::size_t messages() const { return offsets_.size() - 1; }
  // Messages [first, first + count) as bytes. REQUIRES: first + count <= messages().
  std::string_view range(std::size_t first, std::size_t count) const {
    return std::string_view(bytes_).substr(offsets_[first],
                                           offsets_[first + count] - offsets_[first]);
  }
  // The same messages, ready to be sent. Application traffic is copied to `buffer`, and gets the
  // ids and keys that belong to the numbers from `serial` on. Frames of AMQP 1.0 and STOMP are
  // copied too, and get the delivery ids or receipts from `delivery_id` on.
  std::string_view renewed(std::size_t first, std::size_t count, std::uint64_t serial,
                           std::string& buffer, std::uint32_t delivery_id = 0) const;

 private:
  // Where the parts that change lie in a message of application traffic.
  struct Places {
    std::array<std::size_t, 6> ids{};
    std::size_t timestamp = 0;
    std::size_t key_number = std::string_view::npos;
    std::size_t key_end = 0;
  };

  static Places places_in(std::string_view message);
  void renew(char* message, const Places& places, std::uint64_t serial) const;

  Protocol protocol_;
  std::string bytes_;
  std::vector<Places> places_;  // Empty unless the batch is application traffic.
  std::vector<std::size_t> offsets_;
};

// Appends one message; `body` is taken as it is.
void append_publish(std::string& out, std::uint16_t channel, std::string_view exchange,
                    std::string_view routing_key, const amqp::PropertyList& properties,
                    std::string_view body, std::uint32_t frame_max);

}  // namespace bench
