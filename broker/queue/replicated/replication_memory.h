#pragma once
// The memory that the replicated queues of one shard share. Its limits derive from a queue's
// window, which shrinks as the node nears its memory limit. Used on the shard's thread.

#include <algorithm>
#include <map>
#include <memory>

#include "broker/base/ids.h"
#include "broker/model/message/recent_messages.h"
#include "broker/queue/replicated/shared_budget.h"

namespace coney {

class ReplicationMemory {
 public:
  static std::size_t most_kept(std::uint64_t queue_window) {
    return std::max(8 * queue_window, kLeast);
  }
  static std::size_t most_uncommitted(std::uint64_t queue_window) {
    return std::max(queue_window, kLeast);
  }

  // One part of a copy may be in memory for as long as the result lives, on any thread. Returns
  // null if enough parts are on their way to the node.
  std::shared_ptr<void> reserve_copy_part(NodeNumber to) {
    constexpr long kMostParts = 8;
    std::shared_ptr<void>& parts = copy_parts_[to];
    if (!parts) parts = std::make_shared<char>();
    return parts.use_count() > kMostParts ? nullptr : parts;
  }

  SharedBudget kept;         // Applied entries that other replicas may still need.
  SharedBudget uncommitted;  // The entries of leaders that wait for a majority.
  RecentMessages recent;

 private:
  static constexpr std::uint64_t kLeast = std::uint64_t{512} << 10;

  std::map<NodeNumber, std::shared_ptr<void>> copy_parts_;
};

}  // namespace coney
