#pragma once
// Rebuilds a replica's initial Raft state from its group's records, in log order. Pure.

#include <deque>
#include <optional>

#include "persistence/groups/group_records.h"

namespace coney {

// The last entry of a snapshot that a replica was installing. The entry is committed, so the
// replica must not vote for a candidate that lacks it.
struct GroupPromise {
  RaftTerm term = 0;
  RaftIndex index = 0;
};

struct GroupStart {
  RaftTerm term = 0;
  MemberId vote{};
  RaftSnapshot snapshot;
  std::deque<RaftEntry> entries;  // The entries after the snapshot.
  RaftIndex commit = 0;           // Entries up to this index are known to be committed.
  // Set if the replica was installing a snapshot. It may have a part of the snapshot, and has to
  // start empty unless it was copying.
  std::optional<GroupPromise> promise{};
  // Set if entries are missing behind this one, and no snapshot has followed: a write failed, later
  // writes succeeded, and the node ended before its next checkpoint.
  std::optional<GroupPromise> before_gap{};
  // With a promise: the messages are the first part of a copy.
  bool was_copying = false;
  // The log says what a stream's retention has deleted. A log of 0.2.0 does not.
  bool has_retention_records = false;

  // Returns the members of the latest membership entry, committed or not.
  Members newest_members() const;
};

// Returns the initial state of a replica that bootstraps a group. All such replicas start with the
// same first entry. REQUIRES: `members` is the same on each of them.
GroupStart bootstrap_group(const Members& members);

class GroupRecovery {
 public:
  explicit GroupRecovery(GroupStart from = {}) : start_(std::move(from)) {}

  void take(const GroupRecord& record);
  // Removes and returns the next entry up to `up_to`, which must be committed, and advances the
  // snapshot's index to that entry.
  std::optional<RaftEntry> next_committed(RaftIndex up_to);
  RaftIndex last() const { return start_.snapshot.index + start_.entries.size(); }
  // The group has no other member, so all logged entries are committed.
  bool is_alone() const { return start_.newest_members().size() == 1; }
  // Whether the log has this entry, or a snapshot that covers it.
  bool has(RaftIndex index, RaftTerm term) const;
  // Must be the last call.
  GroupStart finish();

 private:
  RaftTerm term_of(RaftIndex index) const;
  void take(const VoteRecord& record);
  void take(const EntryRecord& record);
  void take(const SnapshotRecord& record);

  GroupStart start_;
};

}  // namespace coney
