#include "broker/server/watchdog.h"

#include <algorithm>

namespace coney {

Watchdog::Change Watchdog::observe(std::size_t shard, std::uint32_t progress,
                                   std::chrono::milliseconds elapsed) {
  // A longer gap means that the whole process was paused, which is not the shard's fault.
  constexpr std::chrono::milliseconds kLongestGap{1000};
  if (shard >= shards_.size()) shards_.resize(shard + 1);
  Watched& watched = shards_[shard];
  const bool was_stalled = watched.is_stalled();
  if (watched.progress == progress) {
    watched.unchanged_for += std::min(elapsed, kLongestGap);
  } else {
    watched = {.progress = progress};
  }
  if (watched.is_stalled() == was_stalled) return Change::kNone;
  return was_stalled ? Change::kRecovered : Change::kStalled;
}

bool Watchdog::has_stalled_shard() const {
  return std::ranges::any_of(shards_, &Watched::is_stalled);
}

}  // namespace coney
