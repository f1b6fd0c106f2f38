#pragma once
// A message of any protocol as a consumer of AMQP 1.0 gets it. The payload of the transfer is
// front(), body() and back(), one after the other. One object serves many messages in turn. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/message.h"

namespace coney {

struct Amqp10Config;

// What the queue knows of one delivery.
struct DeliveryFacts {
  bool first_acquirer = true;
  std::uint32_t delivery_count = 0;
  // If this is not 0, the two counts become the annotations x-acquired-count and x-delivery-count.
  std::uint32_t acquired_count = 0;
  std::optional<std::uint64_t> stream_offset{};
};

class DeliveredSections {
 public:
  // No setting changes what consumers of 1.0 get.
  explicit DeliveredSections(const Amqp10Config& /*config*/) {}

  // The views hold as long as the message does, and until the next call.
  void take(const Message& message, const DeliveryFacts& facts);
  std::string_view front() const { return {front_.data(), front_size_}; }
  std::string_view body() const { return body_; }  // Is a part of Message::body().
  std::string_view back() const { return back_; }

 private:
  struct Annotations {
    std::string_view entries;
    std::uint32_t count = 0;
  };

  Annotations convert_annotations(const Message& message, const DeliveryFacts& facts);
  std::string_view convert_bare_front(const Message& message);
  void take_later_sections(const Amqp10Trailer& trailer);
  void write_front(const Message& message, const DeliveryFacts& facts,
                   const Annotations& annotations, std::string_view bare_front);

  amqp::PropertyList properties_;
  std::string front_;  // Only its first front_size_ bytes count.
  std::size_t front_size_ = 0;
  std::string_view body_, back_;
  std::string annotations_, bare_front_, later_sections_;
};

}  // namespace coney
