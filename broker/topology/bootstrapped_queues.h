#pragma once
// The replicated queues whose leader this node has heard from since it started. Their Raft groups
// are on disk. Shards write to the map, and the topology thread reads it.

#include <mutex>
#include <unordered_map>

#include "persistence/stored_ids.h"

namespace coney {

class BootstrappedQueues {
 public:
  struct Leader {
    NodeNumber node{};  // It has the messages, even if the wanted members do not yet. 0 is unknown.
    bool still_leads = false;
  };

  // The leader is 0 when the queue has lost it.
  void add(StoredQueueId queue, NodeNumber leader) {
    const std::lock_guard lock(mutex_);
    Leader& last = queues_[queue];
    last.still_leads = leader != NodeNumber{};
    if (last.still_leads) last.node = leader;
  }
  void remove(StoredQueueId queue) {
    const std::lock_guard lock(mutex_);
    queues_.erase(queue);
  }
  bool contains(StoredQueueId queue) const {
    const std::lock_guard lock(mutex_);
    return queues_.contains(queue);
  }
  Leader last_leader(StoredQueueId queue) const {
    const std::lock_guard lock(mutex_);
    const auto found = queues_.find(queue);
    return found == queues_.end() ? Leader{} : found->second;
  }

 private:
  mutable std::mutex mutex_;
  std::unordered_map<StoredQueueId, Leader> queues_;
};

}  // namespace coney
