#pragma once
// Judges whether the other nodes run, by how long their links have been down. Pure.

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "broker/topology/catalog.h"
#include "broker/topology/node_states.h"

namespace coney {

class FailureDetector {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // `gone_after`: see NodeState::kGone.
  FailureDetector(NodeNumber self, std::chrono::seconds gone_after)
      : self_(self), gone_after_(gone_after) {}

  void connected(NodeNumber node) { nodes_[node] = {.is_connected = true}; }
  void disconnected(NodeNumber node, Time now) { nodes_[node] = {.lost_at = now}; }
  // The node has no link because its process has ended, not because it is silent.
  void ended(NodeNumber node);
  // Sets the cluster's nodes. A node that has never had a link counts as silent from now on.
  void set_nodes(const Catalog::Nodes& nodes, Time now);

  bool is_connected(NodeNumber node) const;
  std::vector<NodeNumber> connected_nodes() const;
  NodeState state_of(NodeNumber node, Time now) const;

 private:
  struct Node {
    bool is_connected = false;
    std::optional<Time> lost_at{};  // Since when it has had no link.
    bool has_ended = false;
  };

  const NodeNumber self_;
  const std::chrono::seconds gone_after_;
  std::map<NodeNumber, Node> nodes_;
};

}  // namespace coney
