#pragma once
// The replicated queues whose leader this node has heard from since it started. Their Raft groups
// are on disk. Shards write to the map, and the topology thread reads it.

#include <mutex>
#include <unordered_map>

#include "persistence/stored_ids.h"

namespace coney {

class BootstrappedQueues {
 public:
  void add(StoredQueueId queue, NodeNumber leader) {
    const std::lock_guard lock(mutex_);
    queues_[queue] = leader;
  }
  void remove(StoredQueueId queue) {
    const std::lock_guard lock(mutex_);
    queues_.erase(queue);
  }
  bool contains(StoredQueueId queue) const {
    const std::lock_guard lock(mutex_);
    return queues_.contains(queue);
  }
  // That node has the messages, even if the queue's wanted members do not yet. 0 is unknown.
  NodeNumber last_leader(StoredQueueId queue) const {
    const std::lock_guard lock(mutex_);
    const auto found = queues_.find(queue);
    return found == queues_.end() ? NodeNumber{} : found->second;
  }

 private:
  mutable std::mutex mutex_;
  std::unordered_map<StoredQueueId, NodeNumber> queues_;
};

}  // namespace coney
