#pragma once
// How much memory the caches of a node may take: what the rest of the process leaves of half its
// limit. The caches only estimate their sizes, so each measurement of the process corrects the
// budget. Any thread. See shard_cache.h.

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

namespace coney {

enum class CacheKind : std::uint8_t { kQueues, kStreams, kRetained };
inline constexpr std::size_t kCacheKinds = 3;

class MemoryBudget {
 public:
  using Time = std::uint32_t;  // The number of measurements so far.
  static constexpr Time kNever = UINT32_MAX;

  // The budget never exceeds `most` bytes.
  MemoryBudget(std::size_t shards, std::int64_t most)
      : most_(most), budget_(most), coldest_(shards) {}

  // Call it several times a second, from one thread at a time.
  void measured(std::uint64_t used, std::uint64_t limit) {
    const auto whole = static_cast<std::int64_t>(std::min<std::uint64_t>(limit, INT64_MAX));
    const std::int64_t left = whole / 2 - static_cast<std::int64_t>(used);
    margin_ = whole / 32;
    const std::int64_t least = used > limit / 16 * 15 ? 0 : whole / 32;
    budget_ = std::min(std::max(cached() + left, least), most_);
    is_near_alarm_ = used > limit / 4 * 3;
    ++now_;
  }

  Time now() const { return now_; }
  std::int64_t cached(CacheKind kind) const { return cached_[static_cast<std::size_t>(kind)]; }
  std::int64_t cached() const { return cached_[0] + cached_[1] + cached_[2]; }
  void add(CacheKind kind, std::int64_t bytes) { cached_[static_cast<std::size_t>(kind)] += bytes; }
  // Is negative while the budget is exceeded.
  std::int64_t room() const { return budget_ - cached(); }
  bool is_far_exceeded() const { return room() < -margin_; }
  bool is_near_alarm() const { return is_near_alarm_; }

  // Whether memory that cannot be evicted may grow beyond so many bytes for one object.
  bool has_room_for_index(std::uint64_t bytes) const {
    const auto most = static_cast<std::uint64_t>(12 * margin_);
    return !is_near_alarm_ && (most == 0 || bytes < most);
  }

  // A shard tells when its coldest object was last used.
  void tell_coldest(std::size_t shard, Time used_at) { coldest_[shard] = used_at; }
  bool has_colder_than(Time used_at) const {
    return std::ranges::any_of(coldest_, [used_at](const auto& each) { return each < used_at; });
  }
  void note_eviction() { evicted_at_ = now(); }
  bool has_evicted_lately() const { return evicted_at_ != kNever && now() - evicted_at_ <= 2; }

 private:
  const std::int64_t most_;
  std::atomic<std::int64_t> budget_, margin_{0};
  std::array<std::atomic<std::int64_t>, kCacheKinds> cached_{};
  std::vector<std::atomic<Time>> coldest_;
  std::atomic<Time> now_{0}, evicted_at_{kNever};
  std::atomic<bool> is_near_alarm_{false};
};

}  // namespace coney
