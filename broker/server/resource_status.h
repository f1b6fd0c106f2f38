#pragma once
// Memory and disk as the alarms saw them last, for whoever shows them. The main thread writes, any
// thread reads; each number is right, numbers of two looks may be mixed.

#include <atomic>
#include <cstdint>

#include "broker/queue/interfaces/memory_budget.h"
#include "broker/server/alarms.h"

namespace coney {

// Bytes.
struct ResourceStatus {
  std::uint64_t memory_used = 0;
  std::uint64_t memory_limit = 0;
  std::uint64_t disk_free = 0;
  std::uint64_t disk_free_limit = 0;
  bool memory_alarm = false;
  bool disk_alarm = false;
  // See CacheKind. A message that several queues share counts for each.
  std::uint64_t cached_by_queues = 0, cached_by_streams = 0, cached_retained = 0;
};

class SharedResourceStatus {
 public:
  void set_memory(std::uint64_t used, const MemoryAlarm& alarm) {
    memory_used_.store(used, std::memory_order_relaxed);
    memory_limit_.store(alarm.limit(), std::memory_order_relaxed);
    memory_alarm_.store(alarm.raised(), std::memory_order_relaxed);
  }
  void set_disk(std::uint64_t free, const DiskAlarm& alarm) {
    disk_free_.store(free, std::memory_order_relaxed);
    disk_free_limit_.store(alarm.limit(), std::memory_order_relaxed);
    disk_alarm_.store(alarm.raised(), std::memory_order_relaxed);
  }
  void set_caches(const MemoryBudget& budget) {
    for (std::size_t kind = 0; kind != kCacheKinds; ++kind)
      cached_[kind] = static_cast<std::uint64_t>(budget.cached(static_cast<CacheKind>(kind)));
  }
  ResourceStatus read() const {
    return {memory_used_.load(std::memory_order_relaxed),
            memory_limit_.load(std::memory_order_relaxed),
            disk_free_.load(std::memory_order_relaxed),
            disk_free_limit_.load(std::memory_order_relaxed),
            memory_alarm_.load(std::memory_order_relaxed),
            disk_alarm_.load(std::memory_order_relaxed),
            cached_[0],
            cached_[1],
            cached_[2]};
  }

 private:
  std::atomic<std::uint64_t> memory_used_{0}, memory_limit_{0};
  std::atomic<std::uint64_t> disk_free_{0}, disk_free_limit_{0};
  std::atomic<bool> memory_alarm_{false}, disk_alarm_{false};
  std::array<std::atomic<std::uint64_t>, kCacheKinds> cached_{};
};

}  // namespace coney
