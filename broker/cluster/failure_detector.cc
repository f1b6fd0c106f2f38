#include "broker/cluster/failure_detector.h"

namespace coney {

void FailureDetector::ended(NodeNumber node) {
  Node& known = nodes_[node];
  known.has_ended = !known.is_connected;
}

void FailureDetector::set_nodes(const Catalog::Nodes& nodes, Time now) {
  for (auto& [number, node] : nodes_) {
    // The number of a node that has left may be given to another one.
    if (!nodes.contains(number)) node = {.is_connected = node.is_connected};
  }
  for (const auto& [number, record] : nodes) {
    if (number == self_) continue;
    Node& node = nodes_[number];
    if (!node.is_connected && !node.lost_at) node.lost_at = now;
  }
}

bool FailureDetector::is_connected(NodeNumber node) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.is_connected;
}

std::vector<NodeNumber> FailureDetector::connected_nodes() const {
  std::vector<NodeNumber> connected;
  for (const auto& [number, node] : nodes_) {
    if (node.is_connected) connected.push_back(number);
  }
  return connected;
}

NodeState FailureDetector::state_of(NodeNumber node, Time now) const {
  constexpr std::chrono::seconds kAwayAfter{3};
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return NodeState::kSilent;
  const Node& peer = found->second;
  if (peer.is_connected) return NodeState::kRunning;
  const auto silence = now - peer.lost_at.value_or(now);
  if (silence < kAwayAfter) return NodeState::kSilent;
  return peer.has_ended || silence >= gone_after_ ? NodeState::kGone : NodeState::kAway;
}

}  // namespace coney
