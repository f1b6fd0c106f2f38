#pragma once
// This node's view of whether the other nodes run, and of the protocol version that they
// understand.

#include <cstdint>
#include <map>

#include "broker/base/node_versions.h"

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
  // `versions` must outlive this object and its copies.
  void set_versions(const NodeVersions& versions) { versions_ = &versions; }
  const NodeVersions& versions() const { return *versions_; }
  bool operator==(const NodeStates&) const = default;

 private:
  std::map<NodeNumber, NodeState> states_;
  const NodeVersions* versions_ = &NodeVersions::without_cluster();
};

}  // namespace coney
