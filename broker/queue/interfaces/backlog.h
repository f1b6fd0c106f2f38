#pragma once
// What waits in a queue for its consumers.

#include <cstdint>

namespace coney {

struct Backlog {
  static constexpr std::uint64_t kBehindFrom = 4000;  // of work()

  std::uint64_t messages = 0, bytes = 0;
  std::uint64_t delivered = 0;  // ever

  // In small messages: to deliver half a kilobyte costs as much as one of them.
  std::uint64_t work() const { return messages + bytes / 512; }
};

}  // namespace coney
