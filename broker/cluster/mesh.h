#pragma once
// The links between the nodes of a cluster, on a thread of their own. Two connections lead to each
// other node: one for what the nodes agree on, one for messages, which may be large. Both sides
// prove that they know the cluster's secret, which is never sent. When one of the two ends, so does
// the other; what was on its way is lost then. A node that cannot be reached directly is reached
// through a third one (tunnels.h).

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
  Mesh(const NodeIdentity& self, LinkPlace place, MeshEvents& events);
  ~Mesh();  // stops it

  // Any thread. Who is not among them has no link any more.
  void set_nodes(std::vector<NodeRecord> nodes);
  // `shards`: so many this node has. Error: a sentence.
  std::optional<std::string> start(unsigned shards);
  void stop();
  // Any thread. In order; lost when there is no link. With `losses`, the messages are also lost
  // unless disconnected() has been reported exactly so often for that node.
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
