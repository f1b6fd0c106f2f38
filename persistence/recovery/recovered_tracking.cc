#include "persistence/recovery/recovered_tracking.h"

namespace coney {

bool RecoveredTracking::apply(std::string_view name, const Early& early) {
  return tracking_->apply({Tracked::kPublishingId, name, early.id, early.follows});
}

// An early run that is gone was an orphan at an earlier start, or retention has deleted it. In the
// second case it was committed before its predecessor's file was retired, and its id is logged
// again.
void RecoveredTracking::take(const TrackOperation& track, PositionRange run,
                             const PositionSet& gone) {
  if (!tracking_->apply(track)) {
    if (track.kind == Tracked::kPublishingId && track.value && track.follows)
      early_[std::string(track.name)].push_back({run, *track.value, *track.follows});
    return;
  }
  const auto waiting = early_.find(track.name);
  if (waiting == early_.end()) return;
  std::deque<Early>& runs = waiting->second;
  while (!runs.empty() && (gone.contains(runs.front().run.last) || apply(track.name, runs.front())))
    runs.pop_front();
  if (runs.empty()) early_.erase(waiting);
}

RecoveredTracking::Result RecoveredTracking::finish(QueuePosition confirmed_end,
                                                    const PositionSet& gone) {
  Result result{tracking_};
  // A full table may have displaced the id that a confirmed run follows.
  if (tracking_->is_full(Tracked::kPublishingId)) confirmed_end = UINT64_MAX;
  for (const auto& [name, runs] : early_) {
    for (const Early& early : runs) {
      if (gone.contains(early.run.last) || apply(name, early)) continue;
      if (early.run.last >= confirmed_end) {
        result.orphans.push_back(early.run);
      } else {
        tracking_->apply({Tracked::kPublishingId, name, early.id});
        result.has_gaps = true;
      }
    }
  }
  return result;
}

}  // namespace coney
