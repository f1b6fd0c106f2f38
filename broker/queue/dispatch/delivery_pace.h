// Spaces the deliveries of a queue evenly. Times are milliseconds of a monotonic clock. Pure.
#pragma once

#include <algorithm>
#include <cassert>
#include <cstdint>

namespace coney {

class DeliveryPace {
 public:
  bool is_set() const { return interval_ != 0; }
  // In nanoseconds; 0 is no limit. The next delivery follows the last one by the new interval.
  void set_interval(std::uint64_t interval) { interval_ = interval; }
  // Another leader, or this one before a restart, may have delivered a moment ago.
  void start_without_credit(std::uint64_t now) { last_ = now * kMillion; }

  // These REQUIRE is_set().
  std::uint64_t next_time() const {
    return last_ == kNever ? 0 : (last_ + interval_ + kMillion - 1) / kMillion;
  }
  // The number of deliveries that are allowed from now until so many milliseconds have passed.
  std::uint64_t allowance(std::uint64_t now, std::uint64_t ahead) const {
    const std::uint64_t slot = next_slot(now), end = (now + ahead) * kMillion;
    return slot > end ? 0 : (end - slot) / interval_ + 1;
  }
  void take(std::uint64_t now) {
    assert(next_time() <= now);
    last_ = next_slot(now);
  }

 private:
  static constexpr std::uint64_t kMillion = 1'000'000, kNever = UINT64_MAX;
  static constexpr std::uint64_t kSlack = 10;  // A timer that is late by so much loses no delivery.

  std::uint64_t next_slot(std::uint64_t now) const {
    assert(is_set());
    if (last_ == kNever) return now * kMillion;
    return std::max(last_ + interval_, (now - std::min(now, kSlack)) * kMillion);
  }

  std::uint64_t interval_ = 0, last_ = kNever;
};

}  // namespace coney
