#pragma once
// Connects two nodes through a third one while their own link is down.
//
// Each node tells its neighbours which links it has. The node with the lower number opens a tunnel
// through a neighbour that reaches the other node. To MeshEvents a tunnel is a link like any other:
// messages arrive in order until it ends. It ends when one of the two links that carry it ends, or
// when the direct link is back. Used on the mesh's thread; it has no clock and does no I/O.

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/mesh_events.h"
#include "broker/model/message/parcel.h"
#include "persistence/definitions/records.h"

namespace coney {

class Tunnels {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // Sends a message over a direct link.
  using Send = std::function<void(NodeNumber, Lane, Parcel)>;

  // `self` is this node's greeting. Its `session` seeds the numbers of the tunnels.
  Tunnels(const LinkGreeting& self, Send send, MeshEvents& events)
      : self_(self), send_(std::move(send)), events_(events) {}

  // Whether a message from a direct link should be passed to receive().
  static bool is_ours(const Payload& message);

  // A record without a name removes the node.
  void set_node(NodeNumber node, const NodeRecord& record);
  // Call it before MeshEvents is told of the direct link.
  void linked(NodeNumber node, const LinkGreeting& greeting);
  void unlinked(NodeNumber node);
  void receive(NodeNumber neighbour, Lane lane, const Payload& message);
  // The message is lost when no tunnel to the node is open.
  void send(NodeNumber to, Lane lane, Parcel message);
  // How many open tunnels to the node have ended.
  std::uint64_t losses(NodeNumber node) const { return losses_[static_cast<std::size_t>(node)]; }
  // Call it a few times a second.
  void tick(Time now);

 private:
  enum class Kind : std::uint8_t { kNeighbours = 1, kOpen, kAccept, kData, kClose };
  struct Head {
    Kind kind{};
    NodeNumber from{}, to{};
    std::uint64_t session = 0;
  };
  struct Tunnel {
    NodeNumber via{};  // 0: there is no tunnel.
    std::uint64_t session = 0;
    bool is_open = false;
    std::vector<std::pair<Lane, Payload>> early;  // Data that has overtaken kAccept.
  };
  struct Node {
    NodeRecord record;
    bool is_linked = false;
    bool relays = false;  // It is linked, and its version knows tunnels.
    std::set<NodeNumber> neighbours;
    Tunnel tunnel;
    Time opens_at{};  // Not set: tick() has not seen the node without a link yet.
  };

  NodeNumber self() const { return node_of(self_.member); }
  void write(NodeNumber neighbour, Lane lane, const Head& head, Parcel body = {});
  void write_greeting(Kind kind, NodeNumber to);
  void announce_neighbours();
  void take_neighbours(NodeNumber neighbour, std::string_view numbers);
  void take(NodeNumber neighbour, Lane lane, const Head& head, const Payload& body);
  void try_to_open(NodeNumber to);
  void opened(NodeNumber node, const LinkGreeting& greeting);
  void close(NodeNumber node);

  LinkGreeting self_;
  const Send send_;
  MeshEvents& events_;
  std::map<NodeNumber, Node> nodes_;
  // Indexed by node number. The counts outlive a node's record.
  std::array<std::uint64_t, 256> losses_{};
};

}  // namespace coney
