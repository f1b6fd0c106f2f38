#pragma once
// Tells a queue whether a message is a duplicate, by the value of one of its headers.

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/model/message/message.h"
#include "persistence/stored_ids.h"

namespace coney {

class DuplicateFilter {
 public:
  virtual ~DuplicateFilter() = default;
  // Remembers the message unless it is a duplicate. `position` is the position that the message is
  // about to get, and `now` is in milliseconds of a monotonic clock.
  virtual bool is_duplicate(const Message& message, QueuePosition position, std::uint64_t now) = 0;

 protected:
  using Digest = std::array<unsigned char, 32>;
  // Returns nullopt if the message has no such header.
  static std::optional<Digest> digest_of(const Message& message, std::string_view header);
};

}  // namespace coney
