#pragma once
// The replicated queues whose leader this node has heard from since it started. Their Raft groups
// are on disk. Shards write to the set, and the topology thread reads it.

#include <mutex>
#include <unordered_set>

#include "persistence/stored_ids.h"

namespace coney {

class BootstrappedQueues {
 public:
  void add(StoredQueueId queue) {
    const std::lock_guard lock(mutex_);
    queues_.insert(queue);
  }
  void remove(StoredQueueId queue) {
    const std::lock_guard lock(mutex_);
    queues_.erase(queue);
  }
  bool contains(StoredQueueId queue) const {
    const std::lock_guard lock(mutex_);
    return queues_.contains(queue);
  }

 private:
  mutable std::mutex mutex_;
  std::unordered_set<StoredQueueId> queues_;
};

}  // namespace coney
