#pragma once
// The queues of a shard by their ids, which the topology gives out. Used on the shard's thread.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/queue.h"

namespace coney {

class QueueTable {
 public:
  // The ids of this incarnation of the node have generations after `first_generation`.
  QueueTable(ShardId shard, std::uint32_t first_generation)
      : shard_(shard), first_generation_(first_generation) {}

  Queue* find(QueueId id) const {
    if (id.shard != shard_ || id.slot >= slots_.size()) return nullptr;
    const Slot& slot = slots_[id.slot];
    return slot.generation == id.generation ? slot.queue.get() : nullptr;
  }
  // The queue that has this id's slot now, whatever its generation.
  Queue* occupant(QueueId id) const {
    return id.slot < slots_.size() ? slots_[id.slot].queue.get() : nullptr;
  }
  // Another shard or node may learn of a new queue before its own shard does.
  bool is_to_come(QueueId id) const;
  // Whether a queue is known to have had this id here. If not, the queue may be here under another
  // id: an earlier incarnation gave out the id, or this node took back a declaration that the other
  // nodes committed.
  bool has_had(QueueId id) const;
  template <typename Visit>
  void for_each(Visit visit) {
    for (Slot& slot : slots_) {
      if (slot.queue) visit(*slot.queue);
    }
  }

  // REQUIRES: the slot of the queue's id is empty.
  Queue& put(std::unique_ptr<Queue> queue);
  std::unique_ptr<Queue> take(QueueId id) { return std::move(slots_[id.slot].queue); }
  void clear() { slots_.clear(); }
  // Is called on each tick, and makes a few queues release their unused memory.
  void compact_some();

 private:
  struct Slot {
    std::uint32_t generation = 0;
    std::uint32_t unbroken_from = 0;  // The slot has had every generation since this one.
    std::unique_ptr<Queue> queue;
  };

  std::uint32_t generation_at(QueueId id) const {
    return id.slot < slots_.size() ? slots_[id.slot].generation : 0;
  }

  const ShardId shard_;
  const std::uint32_t first_generation_;
  std::vector<Slot> slots_;
  std::size_t next_to_compact_ = 0;
};

}  // namespace coney
