#pragma once
// What a queue loses when a node is given up for good. Plain values.

#include <cstdint>
#include <string>
#include <vector>

namespace coney {

struct QueueLoss {
  // The numbers are sent to other nodes.
  enum class Kind : std::uint8_t { kMajority = 1, kLastCopy };

  std::string vhost, name;
  Kind kind{};
};

using QueueLosses = std::vector<QueueLoss>;

}  // namespace coney
