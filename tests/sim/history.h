#pragma once
// What all members together have done, and what must never be: two leaders of one term, two entries
// committed under one index, a leader that counts on its lease although it has a successor.

#include <map>
#include <vector>

#include "broker/replication/raft_group.h"

namespace coney::sim {

class History {
 public:
  // Each throws a Violation.
  void leads(RaftTerm term, MemberId member);
  void holds_lease(RaftTerm term) const;
  void committed(RaftIndex index, const RaftEntry& entry);

  RaftIndex last_committed() const { return entries_.size(); }
  std::size_t leaders() const { return leaders_.size(); }

 private:
  std::map<RaftTerm, MemberId> leaders_;
  std::vector<RaftEntry> entries_;  // from index 1 on; kind 0 of those that came by snapshots only
};

}  // namespace coney::sim
