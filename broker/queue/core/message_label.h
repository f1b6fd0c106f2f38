// Reads a message's group key and delivery time. Times are milliseconds since 1970, and 0 is none.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/model/arguments/delivery_rules.h"
#include "broker/model/message/message.h"

namespace coney {

inline constexpr std::string_view kDeliveryTimeHeader = "x-opt-delivery-time";

// A quick test that is false for nearly all messages without that header.
inline bool may_have_delivery_time(const Message& message) {
  // The byte with the name's length is much rarer than its first letter.
  constexpr std::string_view kEncoded = "\023x-opt-delivery-time";
  static_assert(kEncoded.substr(1) == kDeliveryTimeHeader &&
                kEncoded[0] == std::ssize(kDeliveryTimeHeader));
  const std::string_view header = message.header();
  return header.size() > amqp::kContentHeaderSize + kDeliveryTimeHeader.size() &&
         header.contains(kEncoded);
}

// Reads ISO 8601 with an offset, or decimal milliseconds. Fractions of a millisecond round up.
std::uint64_t parse_delivery_time(std::string_view text);
// The later of the times in `header` and, for a quorum queue, in kDeliveryTimeHeader.
std::uint64_t delivery_time_of(const Message& message, std::string_view header, bool is_quorum);
// Is empty if the message has no key. The view is into the message or into `buffer`.
std::string_view group_key_of(const Message& message, const GroupBy& by, std::string& buffer);

}  // namespace coney
