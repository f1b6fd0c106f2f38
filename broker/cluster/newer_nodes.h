#pragma once
// The list of the cluster's nodes, as reported by a peer with newer definitions.
//
// A node accepts links only from the nodes that it knows, and learns of new nodes from the metadata
// leader. If the leader has joined while this node was down, this node would never hear from the
// leader. Its other peers therefore send their list, which the node uses for its links until it has
// caught up. Pure.

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/replication/raft_types.h"
#include "persistence/definitions/records.h"

namespace coney {

struct NodeList {
  RaftIndex entry = 0;  // The list is that of the definitions after this entry.
  std::vector<NodeRecord> nodes;
};

std::string encode_node_list(const NodeList& list);
std::optional<NodeList> decode_node_list(std::string_view bytes);

class NewerNodes {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit NewerNodes(MemberId self) : self_(self) {}

  // Keeps the newest list that has this node in it.
  void told(NodeList list, Time now);
  // Call it while the node hears a leader. A list that the node has not caught up with after 30
  // seconds belongs to a history that was discarded when nodes were restored from backups.
  void forget_if_old(Time now);
  // Call it while the node hears no leader. If there is a list that is newer than the entry
  // `applied`, returns that list once, for use by the links.
  std::optional<std::vector<NodeRecord>> take_if_newer(RaftIndex applied, Time now);
  // The links have a list that is newer than the definitions with the entries up to `applied`.
  bool is_ahead_of(RaftIndex applied) const { return taken_ > applied; }

 private:
  const MemberId self_;
  NodeList newest_;
  Time needed_at_{};
  RaftIndex taken_ = 0;
};

}  // namespace coney
