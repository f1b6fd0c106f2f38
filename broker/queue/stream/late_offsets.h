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
    const bool lowers = call.offset < stored;
    const bool is_late =
        lowers ? is_delayed(call) || precedes(call, stores_) : precedes(call, rewinds_);
    if (is_late && call.known != stored) return false;
    if (call.came_at == 0) return true;
    const TrackOperation time{Tracked::kOffset, call.name, call.came_at};
    stores_.apply(time);
    if (lowers) rewinds_.apply(time);
    return true;
  }

 private:
  static bool is_delayed(const StoreOffset& call) {
    return call.urgency == StoreOffset::Urgency::kDelayed;
  }
  // The nodes notice longer delays without comparing clocks, so a wrong clock does little harm.
  static bool precedes(const StoreOffset& call, const StreamTracking& times) {
    constexpr std::uint64_t kLongestUnnoticed = 5000;  // Milliseconds.
    const std::uint64_t last = times.find(Tracked::kOffset, call.name).value_or(0);
    return call.came_at != 0 && call.came_at < last &&
           (is_delayed(call) || last < call.came_at + kLongestUnnoticed);
  }

  // The last StoreOffset::came_at of each name. They are kept like offsets, with the same limit.
  StreamTracking stores_, rewinds_;
};

}  // namespace coney
