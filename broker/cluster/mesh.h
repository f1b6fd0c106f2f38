#pragma once
// The links between the nodes of a cluster, on a thread of their own. A link has two connections:
// one for consensus, and one for messages, which may be large. Both sides prove that they know the
// cluster's secret, which is never sent. When one connection ends, the other is closed too, and all
// data in flight is lost. A node that cannot be reached directly is reached through a third node
// (tunnels.h). Nodes with many shards use more connections and threads (spread_lane.h).

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/cluster/link.h"
#include "broker/cluster/mesh_events.h"
#include "persistence/groups/member_store.h"
#include "persistence/stored_ids.h"

namespace coney {

class Mesh {
 public:
  Mesh(const NodeIdentity& self, LinkSettings place, MeshEvents& events);
  ~Mesh();  // Calls stop().

  // Closes the links to nodes that are not in the list. Any thread.
  void set_nodes(std::vector<NodeRecord> nodes);
  // `shards` is the number of this node's shards. Returns an error text on failure.
  std::optional<std::string> start(unsigned shards);
  void stop();
  // Any thread. Messages arrive in order, and are lost if there is no link. With `losses`, they are
  // also dropped unless disconnected() has been reported exactly that often for the node.
  // Only shards pass `losses`. They write small messages themselves while the mesh's thread is
  // idle.
  void send(NodeNumber to, Lane lane, std::vector<Parcel> messages,
            std::optional<std::uint64_t> losses = std::nullopt);
  void send(NodeNumber to, Lane lane, std::string message) {
    send(to, lane, std::vector<Parcel>{Parcel{Payload::of(std::move(message))}});
  }

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace coney
