#pragma once
// What the sessions of a vhost have to know of the cluster's nodes: which are gone, and whose turn
// it is to act for another one. Used on the shard of the MqttService.

#include <cstdint>
#include <set>

#include "broker/shard/shard.h"

namespace coney {

class NodeWatch {
 public:
  explicit NodeWatch(Shard& shard) : shard_(shard) {}

  // Is called about once a second. Returns whether is_gone() has changed for some node.
  bool look();

  // `node` is from a record.
  bool is_own(NodeNumber node) const;
  bool is_gone(NodeNumber node) const;
  // No node with a lower number runs.
  bool is_first() const;
  // The milliseconds for which this node leaves a duty of `owner` to other nodes.
  std::uint64_t turn_for(NodeNumber owner) const;
  // A node is out of reach, or was lately, so a write that it has begun long ago may still come.
  bool expects_late_writes() const { return shard_.uptime() < late_writes_until_; }

 private:
  Shard& shard_;
  std::set<NodeNumber> running_;
  std::uint64_t trusts_links_from_ = 0;  // An uptime. Before it, this node was cut off.
  std::uint64_t late_writes_until_ = 0;
};

}  // namespace coney
