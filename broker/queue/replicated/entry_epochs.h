#pragma once
// In which epoch of the log each entry of a group was written. An entry may be committed many
// epochs later, and its messages must be moved to segments before that first epoch's files go.

#include <algorithm>
#include <vector>

#include "persistence/groups/group_records.h"
#include "persistence/log/log_sink.h"

namespace coney {

class EntryEpochs {
 public:
  // The entry replaces all entries from its index on. Those up to `applied` are not asked for
  // again.
  void note(RaftIndex index, LogEpoch epoch, RaftIndex applied) {
    while (!ranges_.empty() && ranges_.back().first >= index) ranges_.pop_back();
    if (!ranges_.empty() && ranges_.back().epoch == epoch) return;
    while (ranges_.size() > 1 && ranges_[1].first <= applied) ranges_.erase(ranges_.begin());
    ranges_.push_back({index, epoch});
  }

  // An entry that was found by a restart counts as one of the first epoch.
  LogEpoch of(RaftIndex index) const {
    const auto behind = std::ranges::upper_bound(ranges_, index, {}, &Range::first);
    return behind == ranges_.begin() ? LogEpoch{} : std::prev(behind)->epoch;
  }

 private:
  struct Range {
    RaftIndex first = 0;
    LogEpoch epoch{};
  };
  std::vector<Range> ranges_;  // ascending
};

}  // namespace coney
