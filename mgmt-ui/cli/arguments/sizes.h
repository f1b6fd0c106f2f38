#pragma once
// Sizes on the command line. RabbitMQ's tools count "2GB" in thousands, and "2G" and "2GiB" in
// 1024, unlike rabbitmq.conf. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/config/config_value.h"

namespace coney::cli {

inline ValueRules rules_of_size(std::string_view text) {
  const bool is_decimal = text.ends_with('b') || text.ends_with('B');
  return {.type = is_decimal ? ValueType::kResource : ValueType::kBytes};
}

// In bytes.
inline std::optional<std::int64_t> parse_size(std::string_view text) {
  const auto value = parse_value(rules_of_size(text), text);
  return value ? std::optional(value->integer) : std::nullopt;
}

}  // namespace coney::cli
