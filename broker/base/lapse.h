#pragma once
// A node of a cluster may find a queue unused, and then be paused or cut off while the other nodes
// give that queue new clients. So a deletion that rests on such a finding is made soon, or lapses.

#include <chrono>
#include <optional>

namespace coney {

// A time before the finding. A deletion without one never lapses.
using FoundAt = std::optional<std::chrono::steady_clock::time_point>;

// Is shorter than a leader's lease.
inline constexpr std::chrono::milliseconds kUntilLapsed{1000};

}  // namespace coney
