#include "persistence/groups/group_recovery.h"

#include <algorithm>

namespace coney {

GroupStart bootstrap_group(const Members& members) {
  GroupStart start;
  start.term = 1;
  start.commit = 1;
  start.entries.push_back({1, RaftEntry::Kind::kMembers, encode_members(members)});
  return start;
}

void GroupRecovery::take(const GroupRecord& record) {
  std::visit([this](const auto& one) { take(one); }, record);
}

void GroupRecovery::take(const VoteRecord& record) {
  start_.term = record.term;
  start_.vote = record.vote;
}

void GroupRecovery::take(const EntryRecord& record) {
  if (record.entry.kind == RaftEntry::Kind::kCopied) {
    start_.promise = GroupPromise{record.entry.term, record.index};
    start_.snapshot = {};
    start_.entries.clear();
    start_.commit = 0;
    start_.before_gap.reset();
    return;
  }
  start_.commit = std::max(start_.commit, record.commit);
  // The start of the log may have been dropped. Its first remaining entry then need not be the
  // lowest: a new leader may have replaced that entry, and uncommitted ones before it.
  const bool follows_gap = record.index > last() + 1;
  const bool replaces_first = start_.snapshot.term == 0 && record.index <= start_.snapshot.index;
  if (follows_gap && !start_.before_gap && term_of(last()) != 0)
    start_.before_gap = GroupPromise{term_of(last()), last()};
  if (follows_gap || replaces_first) {
    start_.entries.clear();
    start_.snapshot.index = record.index - 1;
    start_.snapshot.term = 0;
  }
  const RaftIndex base = start_.snapshot.index;
  if (record.index <= base) return;
  if (term_of(record.index) == record.entry.term) return;
  start_.entries.resize(record.index - base - 1);
  start_.entries.push_back(record.entry);
}

void GroupRecovery::take(const SnapshotRecord& record) {
  const RaftSnapshot& snapshot = record.snapshot;
  if (snapshot.term != 0 && term_of(snapshot.index) == snapshot.term) {
    const auto covered = static_cast<std::ptrdiff_t>(snapshot.index - start_.snapshot.index);
    start_.entries.erase(start_.entries.begin(), start_.entries.begin() + covered);
  } else {
    start_.entries.clear();
  }
  start_.snapshot = snapshot;
  start_.promise.reset();
  start_.before_gap.reset();
  start_.commit = std::max(start_.commit, snapshot.index);
}

std::optional<RaftEntry> GroupRecovery::next_committed(RaftIndex up_to) {
  if (start_.entries.empty() || start_.snapshot.index >= up_to) return std::nullopt;
  RaftEntry entry = std::move(start_.entries.front());
  start_.entries.pop_front();
  RaftSnapshot& snapshot = start_.snapshot;
  ++snapshot.index;
  snapshot.term = entry.term;
  start_.commit = std::max(start_.commit, snapshot.index);
  if (entry.kind == RaftEntry::Kind::kMembers) {
    snapshot.members = decode_members(*entry.payload).value_or(Members{});
    snapshot.members_index = snapshot.index;
  }
  return entry;
}

Members GroupStart::newest_members() const {
  Members members = snapshot.members;
  for (const RaftEntry& entry : entries)
    if (entry.kind == RaftEntry::Kind::kMembers)
      members = decode_members(*entry.payload).value_or(Members{});
  return members;
}

bool GroupRecovery::has(RaftIndex index, RaftTerm term) const {
  return index < start_.snapshot.index || term_of(index) == term;
}

GroupStart GroupRecovery::finish() {
  start_.commit = std::min(start_.commit, last());
  return std::move(start_);
}

RaftTerm GroupRecovery::term_of(RaftIndex index) const {
  const RaftSnapshot& snapshot = start_.snapshot;
  if (index == snapshot.index) return snapshot.term;
  if (index < snapshot.index || index > last()) return 0;
  return start_.entries[index - snapshot.index - 1].term;
}

}  // namespace coney
