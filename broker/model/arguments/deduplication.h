#pragma once
// The arguments by which a queue or an exchange drops messages that it has seen before. They are
// LavinMQ's.

#include <cstdint>
#include <optional>
#include <string>

#include "amqp/table.h"
#include "broker/model/arguments/argument_fault.h"

namespace coney {

struct Deduplication {
  static constexpr std::int64_t kLargestCache = 10'000'000;

  std::string header = "x-deduplication-header";  // its value tells messages apart
  std::int64_t cache_size = 128;                  // values that are remembered
  std::optional<std::int64_t> cache_ttl;          // milliseconds
  bool operator==(const Deduplication&) const = default;
};

// None: x-message-deduplication is not true. What would be refused below counts as not given.
std::optional<Deduplication> deduplication_of(const amqp::Table& arguments);
// Of something new. `resource`: as resource_text() has it.
std::optional<ArgumentFault> check_deduplication(const amqp::Table& arguments,
                                                 const std::string& resource);

}  // namespace coney
