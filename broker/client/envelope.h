#pragma once
// What the Router has to know of a message that a client publishes. The views hold until the
// message has been dispatched.

#include <cstdint>
#include <string_view>

#include "amqp/properties.h"

namespace coney {

struct Envelope {
  std::string_view exchange;
  std::string_view routing_key;
  // Null if the properties are malformed, or were not read because the body is too large.
  const amqp::PropertyList* properties = nullptr;
  std::uint64_t body_size = 0;
  bool mandatory = false;
  // The size is allowed, and the properties have no CC, BCC, user_id, expiration or direct
  // reply-to. So nothing but the exchange and the routing key needs a check.
  bool is_plain = false;
  std::string_view path{};  // As RoutedMessage::path.
};

}  // namespace coney
