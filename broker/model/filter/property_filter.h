#pragma once
// Compiles the filters that list the properties or application properties which a message must
// have (AMQP Filter Expressions 1.0, section 4). A string that begins with "&p:" is a prefix, one
// with "&s:" is a suffix, and "&&" stands for one "&" at the beginning. Pure.

#include <cstdint>
#include <optional>
#include <string>

#include "broker/model/filter/condition.h"

namespace coney::filtering {

inline constexpr std::uint32_t kMostFilteredProperties = 16;  // As in RabbitMQ.

// Both return nullopt, or what is wrong; `condition` must not be run then.
// REQUIRES: map.is_well_formed().
std::optional<std::string> add_properties_filter(Condition& condition, const amqp10::Value& map);
// A null matches any value, but the message must have the key.
std::optional<std::string> add_application_properties_filter(Condition& condition,
                                                             const amqp10::Value& map);

}  // namespace coney::filtering
