#pragma once
// The message annotations that RabbitMQ gives a meaning, and the headers that they become. Pure.

#include <string_view>

namespace coney::annotation {

inline constexpr std::string_view kExchange = "x-exchange", kRoutingKey = "x-routing-key";
inline constexpr std::string_view kAcquiredCount = "x-acquired-count";
inline constexpr std::string_view kDeliveryCount = "x-delivery-count";
inline constexpr std::string_view kStreamOffset = "x-stream-offset";
inline constexpr std::string_view kType = "x-basic-type";

inline constexpr std::string_view kCc = "x-cc", kCcHeader = "CC";
inline constexpr std::string_view kDeaths = "x-opt-deaths", kDeathsHeader = "x-death";
inline constexpr std::string_view kReceivedTime = "x-opt-rabbitmq-received-time";
inline constexpr std::string_view kReceivedTimeHeader = "timestamp_in_ms";

// The specification reserves all other keys.
inline bool is_allowed(std::string_view key) {
  return key.starts_with("x-");
}
// The broker sets these two in every delivery.
inline bool is_routing(std::string_view key) {
  return key == kExchange || key == kRoutingKey;
}
// These are left out of the headers.
inline bool is_internal(std::string_view key) {
  return is_routing(key) || key == kDeathsHeader || key.starts_with("x-basic-");
}

inline std::string_view header_of(std::string_view key) {
  if (key == kCc) return kCcHeader;
  if (key == kDeaths) return kDeathsHeader;
  return key == kReceivedTime ? kReceivedTimeHeader : key;
}

// The value of the property `type` if the body consists of encoded sections.
inline constexpr std::string_view kTypeOfEncodedBody = "amqp-1.0";

}  // namespace coney::annotation
