#pragma once
// Connects the shards of this node with those of other nodes.

#include <cstdint>
#include <vector>

#include "broker/base/node_versions.h"
#include "broker/model/message/parcel.h"

namespace coney {

class PeerLinks {
 public:
  virtual ~PeerLinks() = default;
  // Any thread. Batches between two shards arrive in order, or the link is lost. `losses` is the
  // number of link losses to that node that the shard has heard of, so that batches which were
  // written for a former link do not travel over the next link.
  virtual void send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) = 0;
  // Sends a small batch that does not wait behind those of send().
  virtual void overtake(NodeNumber to, std::uint64_t losses, Parcel batch) = 0;
  virtual bool is_connected(NodeNumber node) const = 0;
  // The node is in NodeState::kGone.
  virtual bool is_gone(NodeNumber /*node*/) const { return false; }
  virtual const NodeVersions& versions() const = 0;
  // Returns false if this node is cut off, and may lack queues and bindings that other nodes have.
  virtual bool has_current_definitions() const { return true; }
};

// `links` is ClusterContext::links, which is null outside a cluster.
inline const NodeVersions& versions_of(const PeerLinks* links) {
  return links ? links->versions() : NodeVersions::without_cluster();
}

}  // namespace coney
