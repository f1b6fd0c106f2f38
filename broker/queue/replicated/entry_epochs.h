#pragma once
// Remembers in which log epoch each Raft entry was written. An entry may be committed many epochs
// later, and its messages must move to segments before the files of its own epoch are deleted.

#include <algorithm>
#include <vector>

#include "persistence/groups/group_records.h"
#include "persistence/log/log_sink.h"

namespace coney {

class EntryEpochs {
 public:
  // The entry replaces all entries from its index on. Entries up to `applied` may be forgotten.
  void note(RaftIndex index, LogEpoch epoch, RaftIndex applied) {
    while (!ranges_.empty() && ranges_.back().first >= index) ranges_.pop_back();
    if (!ranges_.empty() && ranges_.back().epoch == epoch) return;
    while (ranges_.size() > 1 && ranges_[1].first <= applied) ranges_.erase(ranges_.begin());
    ranges_.push_back({index, epoch});
  }

  // An entry that was recovered at startup counts as written in the first epoch.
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
