#pragma once
// Where the stored definitions place a queue. Pure.

#include <algorithm>

#include "broker/topology/change_store.h"

namespace coney {

// The node is the queue's home, or is to have a replica. Outside a cluster, every home is 0.
inline bool is_stored_on(const QueueHome& home, NodeNumber node) {
  QueuePut placed;
  read_members(home, placed);
  if (placed.members.empty()) return home.node == node || home.node == NodeNumber{};
  return std::ranges::any_of(placed.members, [node](MemberId id) { return node_of(id) == node; });
}

}  // namespace coney
