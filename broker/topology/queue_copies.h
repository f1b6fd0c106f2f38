#pragma once
// The copies that a queue really has, as opposed to the replicas that the catalog asks for. All
// checks and commands that add, remove or rely on a replica judge by this. Pure.

#include <optional>
#include <vector>

#include "broker/topology/queue_loss.h"
#include "persistence/stored_ids.h"

namespace coney {

struct QueueCopy {
  NodeNumber node{};  // 0 if the member's node was forgotten or has lost its disk.
  bool votes = false;
  bool has_data = false;     // The copy is finished, although it may be outdated.
  bool is_current = false;   // Its node runs, and the copy lacks at most the latest entries.
  bool is_complete = false;  // The leader knows that the copy has all committed entries.
  bool can_write = true;

  bool counts() const { return is_current && can_write; }
};

struct QueueCopies {
  NodeNumber leader{};  // 0 if there is none.
  std::vector<QueueCopy> members{};

  bool has_member(NodeNumber node) const;
  // A node that is no member has a copy without a vote and without data.
  QueueCopy at(NodeNumber node) const;
  // The current copies are a majority, although some may lack room for further messages.
  bool has_majority() const;
  bool has_majority_without(NodeNumber node) const;
  // Returns nullopt if the queue can do without the node.
  std::optional<QueueLoss::Kind> loss_without(NodeNumber node) const;
};

}  // namespace coney
