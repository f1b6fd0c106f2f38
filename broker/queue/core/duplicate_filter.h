#pragma once
// Tells a queue whether a message is a duplicate, by the value of one of its headers.

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/message/message.h"
#include "persistence/stored_ids.h"

namespace coney {

class DuplicateFilter {
 public:
  virtual ~DuplicateFilter() = default;
  // A message that is no duplicate is remembered. `position` is where it is about to stand, and
  // `now` is in milliseconds of a clock that nobody sets.
  virtual bool is_duplicate(const Message& message, QueuePosition position, std::uint64_t now) = 0;

 protected:
  using Digest = std::array<unsigned char, 32>;
  // Returns nullopt if the message has no such header.
  static std::optional<Digest> digest_of(const Message& message, std::string_view header);
};

}  // namespace coney
