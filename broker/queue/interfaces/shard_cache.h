#pragma once
// The objects of a shard that keep in memory what the disk has, or could have, in the order of
// their last use. While the node exceeds its MemoryBudget, the coldest give their memory back.
// Used on the shard's thread. The cache and its objects may end in any order.

#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <functional>

#include "broker/queue/interfaces/memory_budget.h"

namespace coney {

class ShardCache;

enum class Eviction : std::uint8_t {
  kBacklog,  // The object is in use, and keeps what its clients need next.
  kAll,
};

class CacheUser : public boost::intrusive::list_base_hook<
                      boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  CacheUser(ShardCache& cache, CacheKind kind) : cache_(cache), kind_(kind) {}
  CacheUser(const CacheUser&) = delete;
  CacheUser& operator=(const CacheUser&) = delete;
  virtual ~CacheUser();

  // The object is the warmest now, and weigh() follows at the end of the turn.
  void warm() {
    if (state_ != State::kUnweighed) move_to_end();
  }
  // An object is evicted once after each use. This offers what it has kept then.
  void offer_rest();

 protected:
  // Returns the bytes that the object caches.
  virtual std::uint64_t weigh() = 0;
  // May write chunks, but sends nothing and warms no object.
  virtual void evict(Eviction how) = 0;

 private:
  friend class ShardCache;
  enum class State : std::uint8_t { kEvicted, kUnweighed, kWeighed };

  void move_to_end();

  ShardCache& cache_;
  std::int64_t weight_ = 0;
  MemoryBudget::Time used_at_ = 0;
  const CacheKind kind_;
  State state_ = State::kEvicted;
};

class ShardCache {
 public:
  // Without this, nothing is evicted. The budget outlives the calls below.
  void attach(MemoryBudget& budget, std::size_t shard) {
    budget_ = &budget;
    shard_ = shard;
  }

  // Weighs the objects that were used, and evicts some while `may_write` says so.
  void end_turn(const std::function<bool()>& may_write);
  void tick();
  // For an object that need not keep these bytes, and is weighed only later.
  bool admits(std::uint64_t bytes);
  bool has_room_for_index(std::uint64_t bytes) const {
    return !budget_ || budget_->has_room_for_index(bytes);
  }
  // The threads should return their free memory to the system.
  bool has_freed_memory() const { return budget_ && budget_->has_evicted_lately(); }

 private:
  friend class CacheUser;
  using Users = boost::intrusive::list<CacheUser, boost::intrusive::constant_time_size<false>>;

  void weigh(CacheUser& user);
  void tell_budget(std::int64_t least);
  bool has_next_victim();
  void evict_next(const std::function<bool()>& may_write);

  MemoryBudget* budget_ = nullptr;
  std::size_t shard_ = 0;
  Users used_, evicted_;  // The coldest first.
  std::array<std::int64_t, kCacheKinds> untold_{};
  std::int64_t admitted_ = 0;  // Since the last tick.
  MemoryBudget::Time now_ = 0;
  bool has_to_look_ = false;
};

}  // namespace coney
