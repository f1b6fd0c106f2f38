#include "broker/shard/queue_table.h"

#include <algorithm>
#include <cassert>

namespace coney {

// The generations of a slot grow, also from one incarnation of a node to the next.
bool QueueTable::is_to_come(QueueId id) const {
  if (id.shard != shard_ || !id.valid()) return false;
  const std::uint32_t known = generation_at(id);
  return static_cast<std::int32_t>(id.generation - (known != 0 ? known : first_generation_)) > 0;
}

bool QueueTable::has_had(QueueId id) const {
  if (generation_at(id) == 0) return false;
  const Slot& slot = slots_[id.slot];
  return id.generation - slot.unbroken_from <= slot.generation - slot.unbroken_from;
}

Queue& QueueTable::put(std::unique_ptr<Queue> queue) {
  const QueueId id = queue->id();
  assert(id.shard == shard_ && !occupant(id));
  if (id.slot >= slots_.size()) slots_.resize(id.slot + 1);
  Slot& slot = slots_[id.slot];
  const bool follows = slot.generation != 0 && id.generation - slot.generation <= 1;
  slot = {id.generation, follows ? slot.unbroken_from : id.generation, std::move(queue)};
  return *slot.queue;
}

// Each queue is visited every ten seconds, unless there are very many.
void QueueTable::compact_some() {
  constexpr std::size_t kTicksPerRound = 40, kMostPerTick = 250;
  std::size_t count = std::min(slots_.size() / kTicksPerRound + 1, kMostPerTick);
  for (; count != 0 && !slots_.empty(); --count) {
    next_to_compact_ = (next_to_compact_ + 1) % slots_.size();
    if (Queue* queue = slots_[next_to_compact_].queue.get()) queue->compact();
  }
}

}  // namespace coney
