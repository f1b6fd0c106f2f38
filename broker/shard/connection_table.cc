#include "broker/shard/connection_table.h"

#include <cassert>

namespace coney {

ShardClient* ConnectionTable::find_guest(ConnectionId id) const {
  const auto guest = guests_.find(id);
  return guest == guests_.end() ? nullptr : guest->second.get();
}

ConnectionId ConnectionTable::take_slot(std::uint32_t first_generation) {
  auto index = static_cast<std::uint32_t>(slots_.size());
  if (free_slots_.empty()) {
    slots_.emplace_back();
  } else {
    index = free_slots_.back();
    free_slots_.pop_back();
  }
  Slot& slot = slots_[index];
  if (slot.generation == 0) slot.generation = first_generation;
  if (++slot.generation == 0) slot.generation = 1;
  slot.host = shard_;
  return {shard_, index, slot.generation};
}

ShardClient& ConnectionTable::put(ConnectionId id, std::unique_ptr<ShardClient> client) {
  assert(id.shard == shard_ && is_known(id));
  return *(slots_[id.slot].client = std::move(client));
}

// A connection that is being destroyed can no longer be found.
void ConnectionTable::destroy(ConnectionId id) {
  (id.shard == shard_ ? slots_[id.slot].client : guests_.at(id)).reset();
  guests_.erase(id);
  count_out();
}

void ConnectionTable::free_slot(ConnectionId id) {
  assert(id.shard == shard_ && !find(id));
  slots_[id.slot].host = shard_;
  free_slots_.push_back(id.slot);
}

void ConnectionTable::destroy_all() {
  for (Slot& slot : slots_) slot.client.reset();
  for (auto& [id, guest] : guests_) guest.reset();
  guests_.clear();
}

void ConnectionTable::move_to(ConnectionTable& other, ConnectionId id) {
  const bool leaves_home = id.shard == shard_;
  assert(leaves_home || id.shard == other.shard_);
  Slot& slot = (leaves_home ? *this : other).slots_[id.slot];
  if (leaves_home) {
    other.guests_.emplace(id, std::move(slot.client));
  } else {
    slot.client = std::move(guests_.extract(id).mapped());
  }
  slot.host = other.shard_;
  count_out();
  other.count_in();
}

}  // namespace coney
