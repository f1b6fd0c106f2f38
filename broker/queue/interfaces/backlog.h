#pragma once
// The messages that wait in a queue for its consumers.

#include <cstdint>

namespace coney {

struct Backlog {
  static constexpr std::uint64_t kBehindFrom = 4000;  // In units of work().

  std::uint64_t messages = 0, bytes = 0;
  std::uint64_t delivered = 0;  // Since the queue was created.

  // The unit is one small message. Delivering 512 bytes costs as much as one such message.
  std::uint64_t work() const { return messages + bytes / 512; }
};

}  // namespace coney
