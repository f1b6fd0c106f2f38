#include "broker/protocols/mqtt/state/node_watch.h"

#include <utility>

#include "broker/services/duty.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney {

bool NodeWatch::look() {
  constexpr std::uint64_t kForLinks = 5000, kForLateWrites = 30'000;  // Milliseconds.
  const PeerLinks* links = shard_.server().cluster.links;
  if (links && !links->has_current_definitions()) trusts_links_from_ = shard_.uptime() + kForLinks;
  std::set<NodeNumber> running;
  for (const auto& [node, known] : shard_.catalog().nodes()) {
    if (!is_gone(node)) running.insert(node);
    if (links && !is_own(node) && !links->is_connected(node))
      late_writes_until_ = shard_.uptime() + kForLateWrites;
  }
  return std::exchange(running_, running) != running;
}

// A node keeps its records when it forms a cluster.
bool NodeWatch::is_own(NodeNumber node) const {
  return node == shard_.server().cluster.self || node == NodeNumber{};
}

// To a node that is cut off, all others seem to be gone, and its links return one by one.
bool NodeWatch::is_gone(NodeNumber node) const {
  const PeerLinks* links = shard_.server().cluster.links;
  if (!links || !shard_.catalog().nodes().contains(node)) return true;
  return links->is_gone(node) && links->has_current_definitions() &&
         shard_.uptime() >= trusts_links_from_;
}

bool NodeWatch::is_first() const {
  Duty duty = Duty::by_number();
  for (const NodeNumber node : running_) duty.add({node});
  return running_.empty() || is_own(*duty.holder());
}

std::uint64_t NodeWatch::turn_for(NodeNumber owner) const {
  constexpr std::uint64_t kTurn = 2000;
  const ClusterContext& cluster = shard_.server().cluster;
  if (is_own(owner) || !cluster.links) return 0;
  Duty stand_ins = Duty::by_number();
  bool is_owner_there = false;
  for (const auto& [node, known] : shard_.catalog().nodes()) {
    if (is_own(node) || !cluster.links->is_connected(node)) continue;
    node == owner ? void(is_owner_there = true) : stand_ins.add({node});
  }
  return kTurn * (stand_ins.place_of({cluster.self}) + (is_owner_there ? 1 : 0));
}

}  // namespace coney
