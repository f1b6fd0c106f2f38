#pragma once
// On the leader, brings the members of a queue's Raft group in line with the nodes that should have
// replicas, and moves the lead off nodes that stop or are in maintenance. Used on the queue's
// shard.

#include <cstdint>
#include <set>
#include <vector>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/copied_queue.h"
#include "broker/queue/replicated/replica_start.h"
#include "broker/replication/raft_group.h"

namespace coney {

class Replica;

class MemberKeeper {
 public:
  // The arguments outlive this object, and only set_nodes() changes `place`.
  MemberKeeper(Replica& replica, Queue& queue, ReplicaPlacement& place)
      : replica_(replica), queue_(queue), place_(place) {}

  // See the methods of Replica.
  void set_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count);
  void drop_if_unwanted(NodeNumber node);
  void review();

  // The uptime at which look_after() is due.
  Milliseconds next_time() const { return next_time_; }
  // Takes one step towards the wanted members. REQUIRES: the replica leads.
  void look_after(RaftGroup& raft, CopiedQueue& copied);

 private:
  bool is_wanted(NodeNumber node) const;
  std::vector<MemberId> absent_members(const RaftGroup& raft) const;
  bool relieve_stopping_node(RaftGroup& raft, Milliseconds now);
  bool hand_over_if_drained(const RaftGroup& raft);

  Replica& replica_;
  Queue& queue_;
  ReplicaPlacement& place_;
  Milliseconds next_time_ = 0;
  std::set<NodeNumber> dropped_;  // The nodes that must be told that they have left the group.
};

}  // namespace coney
