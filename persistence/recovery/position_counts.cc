#include "persistence/recovery/position_counts.h"

#include <algorithm>
#include <cassert>

namespace coney {

// The first run that begins at `position` or behind it; none goes across.
PositionCounts::Runs::iterator PositionCounts::split_at(QueuePosition position) {
  const auto next = runs_.lower_bound(position);
  if (next == runs_.begin()) return next;
  Run& before = std::prev(next)->second;
  if (before.last < position) return next;
  const Run rest = before;
  before.last = position - 1;
  return runs_.emplace_hint(next, position, rest);
}

void PositionCounts::raise(PositionRange range, DeliveryCounts counts) {
  assert(range.first <= range.last);
  auto at = split_at(range.first);
  if (range.last != UINT64_MAX) at = (split_at(range.last + 1), runs_.lower_bound(range.first));
  QueuePosition next = range.first;
  for (; at != runs_.end() && at->first <= range.last; ++at) {
    assert(next <= at->first &&
           at->second.last <= range.last);  // The runs were split at both ends.
    if (at->first > next) runs_.emplace_hint(at, next, Run{at->first - 1, counts});
    at->second.counts = at->second.counts.highest(counts);
    if (at->second.last == range.last) return;
    next = at->second.last + 1;
  }
  runs_.emplace_hint(at, next, Run{range.last, counts});
}

void PositionCounts::remove(PositionRange range) {
  assert(range.first <= range.last);
  const auto first = split_at(range.first);
  if (range.last == UINT64_MAX) {
    runs_.erase(first, runs_.end());
    return;
  }
  const auto end = split_at(range.last + 1);
  runs_.erase(runs_.lower_bound(range.first), end);
}

std::vector<CountedRange> PositionCounts::in(PositionRange range) const {
  assert(range.first <= range.last);
  std::vector<CountedRange> found;
  auto at = runs_.upper_bound(range.first);
  if (at != runs_.begin() && std::prev(at)->second.last >= range.first) --at;
  for (; at != runs_.end() && at->first <= range.last; ++at) {
    found.push_back({{std::max(at->first, range.first), std::min(at->second.last, range.last)},
                     at->second.counts});
  }
  return found;
}

}  // namespace coney
