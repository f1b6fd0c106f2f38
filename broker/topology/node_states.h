#pragma once
// This node's view of whether the other nodes run, and of the protocol version that they
// understand.

#include <cstdint>
#include <map>

#include "persistence/stored_ids.h"

namespace coney {

enum class NodeState : std::uint8_t {
  kRunning,
  kSilent,  // There is no link to the node.
  kAway,    // There has been no link for three seconds.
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
  void set_cluster_version(std::uint64_t version) { cluster_version_ = version; }
  // All nodes understand this version of the protocol between nodes (link_proof.h).
  bool all_have(std::uint64_t version) const { return version <= cluster_version_; }
  bool operator==(const NodeStates&) const = default;

 private:
  std::map<NodeNumber, NodeState> states_;
  std::uint64_t cluster_version_ = UINT64_MAX;
};

}  // namespace coney
