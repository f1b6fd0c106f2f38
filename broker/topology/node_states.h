#pragma once
// Whether the other nodes of the cluster run, as far as this node can tell.

#include <cstdint>
#include <map>

#include "persistence/stored_ids.h"

namespace coney {

enum class NodeState : std::uint8_t {
  kRunning,
  kSilent,  // There is no link to it.
  kAway,    // There has been none for three seconds.
  kGone,    // Its exclusive and transient queues are to be deleted.
};

class NodeStates {
 public:
  void set(NodeNumber node, NodeState state) { states_[node] = state; }
  // This node, and one that is just joining, count as running.
  NodeState of(NodeNumber node) const {
    const auto found = states_.find(node);
    return found == states_.end() ? NodeState::kRunning : found->second;
  }
  bool runs(NodeNumber node) const { return of(node) == NodeState::kRunning; }
  bool operator==(const NodeStates&) const = default;

 private:
  std::map<NodeNumber, NodeState> states_;
};

}  // namespace coney
