#pragma once
// Tracks which members of a Raft group really have the queue's messages. Lag is measured in time,
// because an entry can have any size, and a member whose disk has failed may lack only one. Pure.

#include <vector>

#include "broker/model/stats/replica_state.h"
#include "broker/replication/raft_group.h"

namespace coney {

class ReplicaCensus {
 public:
  // To be called with each message that the group receives.
  void hear(const RaftMessage& message);
  // To be called after each turn. Returns whether one of the results below has changed.
  bool update(const RaftGroup& group, Milliseconds now);

  // Meaningful on the leader.
  const std::vector<ReplicaState>& replicas() const { return replicas_; }
  bool is_current_voter(MemberId member) const;
  // On any member: by its own log, this member is a voter and has no unfinished copy.
  bool votes_here() const { return votes_here_; }

 private:
  ReplicaState::Progress progress_of(const RaftGroup& group, MemberId member) const;

  std::vector<ReplicaState> replicas_;
  // These members have dropped their logs, so their match index means nothing.
  std::vector<MemberId> installing_;
  RaftTerm term_ = 0;
  RaftIndex due_ = 0;  // A member without this entry is behind.
  RaftIndex next_due_ = 0;
  Milliseconds next_due_at_ = 0;
  bool votes_here_ = false;
};

}  // namespace coney
