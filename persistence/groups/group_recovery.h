#pragma once
// From the records of a group, in the order of the log, what its member begins with. Pure.

#include <deque>
#include <optional>

#include "persistence/groups/group_records.h"

namespace coney {

// The last entry of a state that a member was getting. It is committed, so that the member must not
// vote for anybody who lacks it.
struct GroupPromise {
  RaftTerm term = 0;
  RaftIndex index = 0;
};

struct GroupStart {
  RaftTerm term = 0;
  MemberId vote{};
  RaftSnapshot snapshot;
  std::deque<RaftEntry> entries;  // those behind the snapshot
  RaftIndex commit = 0;           // up to here entries are known to be committed
  // It was getting a whole state, and may have a part of it: it is to begin with nothing.
  std::optional<GroupPromise> promise{};

  // By the last entry that says so, committed or not.
  Members newest_members() const;
};

// A founding member: all begin with the same first entry. REQUIRES: the same members on each.
GroupStart bootstrap_group(const Members& members);

class GroupRecovery {
 public:
  explicit GroupRecovery(GroupStart from = {}) : start_(std::move(from)) {}

  void take(const GroupRecord& record);
  // The next entry up to this index, which is committed: the start is behind it then.
  std::optional<RaftEntry> next_committed(RaftIndex up_to);
  RaftIndex last() const { return start_.snapshot.index + start_.entries.size(); }
  // No other node has a part in it: all that is there is committed.
  bool is_alone() const { return start_.newest_members().size() == 1; }
  // Whether this entry is there, or a state that covers it.
  bool has(RaftIndex index, RaftTerm term) const;
  // Ends it.
  GroupStart finish();

 private:
  RaftTerm term_of(RaftIndex index) const;
  void take(const VoteRecord& record);
  void take(const EntryRecord& record);
  void take(const StateRecord& record);

  GroupStart start_;
};

}  // namespace coney
