#pragma once
// Blocks the publishers of a replicated queue while the leader's node has an alarm, or while the
// queue needs a replica whose node has a disk alarm. A node's own alarm blocks its connections
// without this class. Used on the queue's shard.

#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/queue/replicated/group_links.h"
#include "broker/queue/replicated/proxy_publishes.h"

namespace coney {

class ProxyAlarm {
 public:
  ProxyAlarm(GroupLinks& links, ProxyPublishes& publishes) : links_(links), publishes_(publishes) {}

  // Call it after the alarms, the leader or the replicas may have changed.
  void update(NodeNumber leader, std::span<const MemberId> needed_replicas);
  bool is_on() const { return !reason_.empty(); }
  bool is_of_disk() const { return is_of_disk_; }
  // Blocks the publisher. Its message waits for the end of the alarm if `may_wait` is set, unless
  // it is among the first. REQUIRES: is_on()
  void publish(MessageRef message, const MessageFacts& facts, const PublishId& id, bool may_wait);
  // Also sends the messages that have waited.
  void unblock_all();

 private:
  struct Held {
    MessageRef message;
    MessageFacts facts;
    PublishId id;
  };

  GroupLinks& links_;
  ProxyPublishes& publishes_;
  std::vector<Held> held_;
  bool holds_runs_ = false;  // Later runs must not overtake them.
  std::string reason_;
  bool is_of_disk_ = false;
  std::set<ConnectionId> blocked_;
};

}  // namespace coney
