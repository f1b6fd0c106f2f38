#pragma once
// The nodes of the cluster, as another node with newer definitions has told them.
//
// A node takes links only from the nodes that it knows, and learns of new ones from the metadata
// leader. If the leader has joined while this node was away, it would never hear from it. Its other
// peers therefore tell it their list, which it uses for its links until it has caught up. Pure.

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
  // For a node that hears the leader. A list that it has not reached after some time is of a
  // history that was given up when nodes were restored from backups.
  void forget_if_old(Time now);
  // For a node that hears no leader and has the entries up to `applied`. Returns the list for its
  // links, once, if there is a newer one.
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
