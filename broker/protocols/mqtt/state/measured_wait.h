#pragma once
// Dates a client's request that has waited on its way to the shard of the MqttService.

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "broker/shard/shard.h"

namespace coney {

// The wait began at `uptime - waited` or later. These are milliseconds.
struct MeasuredWait {
  std::uint64_t uptime = 0;
  std::uint64_t waited = 0;
};

// The process may be paused at any instruction, and a request must never look younger for that.
// So the uptime is read first, and Shard::now() is not used, because it is the start of the turn.
inline MeasuredWait measure_wait(const Shard& shard, Shard::Clock::time_point since) {
  const std::uint64_t uptime = shard.uptime();
  const std::int64_t waited = (Shard::Clock::now() - since) / std::chrono::milliseconds(1);
  return {uptime, static_cast<std::uint64_t>(std::max<std::int64_t>(waited, 0))};
}

}  // namespace coney
