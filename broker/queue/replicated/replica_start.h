#pragma once
// Decides with which Raft state a replica starts, from its log and from the nodes that the
// definitions name for its queue. The functions change nothing.

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/queue/replicated/group_links.h"
#include "persistence/definitions/records.h"
#include "persistence/groups/group_recovery.h"

namespace coney {

// The nodes that have replicas of the queue.
struct ReplicaPlacement {
  GroupLinks* links = nullptr;  // Null only for a stream that is not replicated.
  std::vector<MemberId> nodes{};
  // The first `bootstrap_count` nodes bootstrap the group, and the very first node leads. The other
  // nodes copy the queue from them.
  std::uint64_t bootstrap_count = 0;

  MemberId self() const { return links->member(); }
  // Whether `members` names only this node. The member id may be a former id of this node, from
  // before it lost its disk or its Raft promises.
  bool is_only_here(const std::vector<MemberId>& members) const {
    return members.size() == 1 && node_of(members.front()) == node_of(self());
  }
};

struct ReplicaStart {
  GroupStart group;
  bool is_new = false;             // The log does not have this state, so a checkpoint must follow.
  bool discards_messages = false;  // The local messages may have gaps.
  bool has_lost_others = false;  // The log names members that `group` no longer has, or names none.
};

// The state of a replica that has no data, and waits until the leader adds it to the group.
GroupStart blank_group();

// For a queue that is new on this node, or that had no Raft group so far.
ReplicaStart first_start(const ReplicaPlacement& place);
// For a queue whose only replica was on a disk that this node has lost.
ReplicaStart start_after_lost_disk(const ReplicaPlacement& place);
// For a replica that takes over with an unfinished copy, or with none. Its messages become the
// snapshot with this term and index.
ReplicaStart start_without_log(const ReplicaPlacement& place, RaftTerm term, RaftIndex index);
// `found` is the recovered Raft state, or nullopt if the queue had no group.
ReplicaStart start_from_log(const ReplicaPlacement& place, std::optional<GroupStart> found);

}  // namespace coney
