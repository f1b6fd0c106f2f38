#pragma once
// In a cluster of two nodes every majority needs both. So a node that stops in good order first
// hands over its votes: in each Raft group, the other node takes the lead and commits a membership
// in which it is the only voter. The stopped node keeps its logs, and is promoted again when it has
// caught up. These are ordinary Raft membership changes, so an interrupted handover is safe.
//
// This class knows which node is stopping, and tells the groups. Any thread.

#include <mutex>
#include <set>
#include <vector>

#include "persistence/stored_ids.h"

namespace coney {

class MetadataLog;
class Shard;

class VoteHandover {
 public:
  // The log and the shards outlive this object's use.
  VoteHandover(NodeNumber self, MetadataLog& metadata, std::vector<Shard*> shards)
      : self_(self), metadata_(metadata), shards_(std::move(shards)) {}

  // `node` may be this node. If both nodes stop, neither takes the other's votes.
  void announce_stop(NodeNumber node);
  // A lost link ends the handover.
  void link_lost();
  // Blocks until this node has handed over all its votes, for five seconds at most. Returns false
  // if it still has some. REQUIRES: announce_stop() for this node.
  bool await_end() const;

 private:
  bool is_under_way() const;
  void tell_groups();  // REQUIRES: mutex_ is held

  const NodeNumber self_;
  MetadataLog& metadata_;
  const std::vector<Shard*> shards_;
  mutable std::mutex mutex_;
  std::set<NodeNumber> stopping_;  // guarded by mutex_
};

}  // namespace coney
