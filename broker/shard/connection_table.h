#pragma once
// The connections of a shard by their ids. A connection that has moved to another shard is a guest
// there, and keeps its slot on its home shard (shard_moves.h). Used on the shard's thread, unless
// noted otherwise.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "broker/base/ids.h"
#include "broker/shard/shard_client.h"

namespace coney {

class ConnectionTable {
 public:
  explicit ConnectionTable(ShardId shard) : shard_(shard) {}

  // ---- any thread ----
  // A socket counts from the moment at which it is handed to the shard, before it has a slot.
  std::uint32_t count() const { return count_.load(std::memory_order_relaxed); }
  void count_in() { count_.fetch_add(1, std::memory_order_relaxed); }
  void count_out(std::size_t sockets = 1) {
    count_.fetch_sub(static_cast<std::uint32_t>(sockets), std::memory_order_relaxed);
  }

  // Returns null if the connection is gone, or is not on this shard now.
  ShardClient* find(ConnectionId id) const {
    if (id.shard != shard_) return find_guest(id);
    return is_known(id) ? slots_[id.slot].client.get() : nullptr;
  }
  // The shard to which mail for the connection goes from here.
  ShardId way_to(ConnectionId id) const {
    if (id.shard != shard_) return guests_.contains(id) ? shard_ : id.shard;
    return is_known(id) ? slots_[id.slot].host : shard_;
  }
  bool has_guests() const { return !guests_.empty(); }
  // `visit` may have connections removed at the end of the turn, and may not add any.
  template <typename Visit>
  void for_each(Visit visit) {
    for (Slot& slot : slots_) {
      if (slot.client) visit(*slot.client);
    }
    for (const auto& [id, guest] : guests_) visit(*guest);
  }

  // The generations of all slots start after `first_generation`.
  ConnectionId take_slot(std::uint32_t first_generation);
  ShardClient& put(ConnectionId id, std::unique_ptr<ShardClient> client);
  void destroy(ConnectionId id);
  // Follows destroy(), on the connection's home shard.
  void free_slot(ConnectionId id);
  void destroy_all();
  // Moves a connection from its home shard to another shard, or back. REQUIRES: this thread owns
  // both shards.
  void move_to(ConnectionTable& other, ConnectionId id);

 private:
  struct Slot {
    std::uint32_t generation = 0;
    ShardId host{};  // If this is another shard, the client is a guest there.
    std::unique_ptr<ShardClient> client;
  };

  bool is_known(ConnectionId id) const {
    return id.slot < slots_.size() && slots_[id.slot].generation == id.generation;
  }
  ShardClient* find_guest(ConnectionId id) const;

  const ShardId shard_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::map<ConnectionId, std::unique_ptr<ShardClient>> guests_;
  std::atomic<std::uint32_t> count_{0};
};

}  // namespace coney
