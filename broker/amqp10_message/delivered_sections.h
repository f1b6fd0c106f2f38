#pragma once
// A message of any protocol as a consumer of AMQP 1.0 gets it. The payload of the transfer is
// front(), body() and back(), one after the other. One object serves many messages in turn. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/message/message.h"

namespace coney {

struct Amqp10Config;

// What the queue knows of one delivery.
struct DeliveryFacts {
  bool first_acquirer = true;
  std::uint32_t delivery_count = 0;
  std::uint32_t acquired_count = 0;  // If it is not 0, it becomes the annotation x-acquired-count.
  std::optional<std::uint64_t> stream_offset{};
};

class DeliveredSections {
 public:
  // `config` outlives this object.
  explicit DeliveredSections(const Amqp10Config& config) : config_(config) {}

  // The views hold as long as the message does, and until the next call.
  void take(const Message& message, const DeliveryFacts& facts);
  std::string_view front() const;
  std::string_view body() const;  // Is a part of Message::body().
  std::string_view back() const;

 private:
  const Amqp10Config& config_;
};

}  // namespace coney
