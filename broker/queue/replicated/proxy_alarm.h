#pragma once
// Blocks the publishers of a replicated queue while the leader's node has an alarm, or the node of
// any replica has a disk alarm. A node's own alarm blocks its connections without this class. Used
// on the queue's shard.

#include <set>
#include <span>
#include <string>

#include "broker/queue/replicated/group_links.h"

namespace coney {

class ProxyAlarm {
 public:
  explicit ProxyAlarm(GroupLinks& links) : links_(links) {}

  // Call it after the alarms, the leader or the replicas may have changed.
  void update(NodeNumber leader, std::span<const MemberId> replicas);
  void note_publisher(ConnectionId publisher) {
    if (!reason_.empty() && blocked_.insert(publisher).second) links_.block(publisher, reason_);
  }
  void unblock_all();

 private:
  GroupLinks& links_;
  std::string reason_;
  std::set<ConnectionId> blocked_;
};

}  // namespace coney
