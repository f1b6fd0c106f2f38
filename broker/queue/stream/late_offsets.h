#pragma once
// Tells a client that rewinds its offset from one whose call was overtaken by its successor's.
// Pure; used by the leader.

#include <cstdint>
#include <optional>

#include "broker/queue/interfaces/stream_call.h"
#include "persistence/groups/stream_tracking.h"

namespace coney {

class LateOffsets {
 public:
  // Returns true if the call is to replace `stored`.
  bool admits(const StoreOffset& call, std::optional<std::uint64_t> stored) {
    if (call.offset < stored && call.known != stored && is_late(call)) return false;
    if (call.came_at != 0) times_.apply({Tracked::kOffset, call.name, call.came_at});
    return true;
  }

 private:
  // The nodes notice longer delays without comparing clocks, so a wrong clock does little harm.
  bool is_late(const StoreOffset& call) const {
    constexpr std::uint64_t kLongestUnnoticed = 5000;  // Milliseconds.
    const std::uint64_t last = times_.find(Tracked::kOffset, call.name).value_or(0);
    return call.urgency == StoreOffset::Urgency::kDelayed ||
           (call.came_at != 0 && call.came_at < last && last < call.came_at + kLongestUnnoticed);
  }

  StreamTracking times_;  // StoreOffset::came_at of each name. They are kept like offsets.
};

}  // namespace coney
