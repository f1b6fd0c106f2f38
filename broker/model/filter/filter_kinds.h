#pragma once
// The kinds of filters, which are told apart by their descriptors. Pure.

#include <cstdint>
#include <optional>
#include <string>

#include "broker/model/filter/condition.h"

namespace coney::filtering {

enum class FilterKind : std::uint8_t {
  // These become arguments of a stream's consumer.
  kStreamOffset,
  kBloomValues,
  kMatchUnfiltered,
  // These become a Condition.
  kProperties,
  kApplicationProperties,
  kSql,
  kJmsSelector,
};
inline constexpr std::size_t kFilterKinds = 7;

// Returns nullopt if the filter is unknown, or is no described value.
std::optional<FilterKind> kind_of_filter(const amqp10::Value& filter);

inline bool is_condition(FilterKind kind) {
  return kind >= FilterKind::kProperties;
}

// `value` is the filter without its descriptor. Returns nullopt, or what is wrong; `condition` must
// not be run then. REQUIRES: is_condition(kind).
std::optional<std::string> add_filter(Condition& condition, FilterKind kind,
                                      const amqp10::Value& value);

}  // namespace coney::filtering
