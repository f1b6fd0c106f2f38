#pragma once
// The keys of a shovel's `dest-properties`, which are the fields of AMQP 1.0's properties section
// with underscores in their names. Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace coney {

inline constexpr std::size_t kAmqp10PropertyCount = 13;

struct Amqp10Property {
  std::size_t field = 0;  // Its place in the section.
  std::string encoded;
};

// Returns nullopt if there is no such field, or if it takes a number and `text` is none.
std::optional<Amqp10Property> amqp10_property(std::string_view name, std::string_view text);

}  // namespace coney
