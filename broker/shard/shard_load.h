#pragma once
// Measures how busy a shard's thread is, in cores, and whether it has time for another shard's
// work. Pure.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <utility>

namespace coney {

class ShardLoad {
 public:
  using Seconds = std::chrono::duration<double>;
  static constexpr double kFull = 0.9;
  static constexpr std::uint32_t kTicksFull = 20;

  // Is called on each tick, on the shard's thread, with the time and the thread's total CPU time.
  void measure(Seconds now, Seconds used) {
    own_ = (used - std::exchange(used_, used)) / (now - std::exchange(now_, now));
    promised_.store(own_, std::memory_order_relaxed);
    ticks_full_ = own_ < kFull ? 0 : ticks_full_ + 1;
  }
  double cores() const { return own_; }
  // The thread has been saturated for a while, so two threads may get more done.
  bool stays_full() const { return ticks_full_ >= kTicksFull; }

  // Any thread. Reserves capacity until the next tick for work that takes `cores` on another shard.
  // Returns false if there is no room.
  bool promise(double cores) {
    const double here = cores * kWithoutMail;
    if (promised_.fetch_add(here, std::memory_order_relaxed) + here < kFull) return true;
    promised_.fetch_sub(here, std::memory_order_relaxed);
    return false;
  }

 private:
  // The share of the work that remains once a connection is on its queue's shard.
  static constexpr double kWithoutMail = 0.6;

  Seconds now_{}, used_{};
  double own_ = 0;
  std::uint32_t ticks_full_ = 0;
  std::atomic<double> promised_{0};
};

}  // namespace coney
