#pragma once
// Decides whether a replica may lead without a majority of its Raft group, because the other
// replicas can never return. The functions change nothing.

#include "broker/queue/replicated/replica_start.h"

namespace coney {

// The cluster has no other node, or there is no cluster.
bool is_only_node(const ReplicaPlacement& place);

// The group has two voters, and the node of the other one was forgotten, or is back without its
// data. Every majority of two voters includes this replica, so it has all committed entries.
// `members` is RaftGroup::possible_members(). REQUIRES: place.links
bool has_lost_only_partner(const ReplicaPlacement& place, const Members& members);

}  // namespace coney
