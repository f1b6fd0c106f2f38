#pragma once
// Exclusive and auto-delete queues that have left the catalog, and get a little time to send their
// last dead letters. Only the disk and the targets still find them. Used on the shard's thread.

#include <map>
#include <memory>

#include "broker/queue/interfaces/queue.h"

namespace coney {

class Shard;

class EndedQueues {
 public:
  explicit EndedQueues(Shard& shard) : shard_(shard) {}

  // Returns false if the queue can be retired at once.
  bool needs_time(Queue& queue) const;
  // Retires the queue later. REQUIRES: needs_time(*queue)
  void keep(std::unique_ptr<Queue> queue);
  Queue* find(QueueId id) const;
  bool empty() const { return queues_.empty(); }
  void clear();

 private:
  void report_loss(Queue& queue) const;
  void look_later(QueueId id, std::uint64_t deadline);

  Shard& shard_;
  std::map<QueueId, std::unique_ptr<Queue>> queues_;
};

}  // namespace coney
