#pragma once
// Measures how long messages wait in a queue, by watching one message at a time until it is
// delivered. Used on the queue's shard.

#include <chrono>
#include <cstdint>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue_host.h"

namespace coney {

class WaitSampler {
 public:
  // Only messages whose position is a multiple of this are watched.
  static constexpr QueuePosition kWatchedOf = 64;

  void arrived(QueuePosition position, QueueCore& core, QueueHost& host) {
    if (position % kWatchedOf == 0) [[unlikely]]
      watch(position, core, host);
  }
  void delivered(QueuePosition first, std::uint64_t count, QueueHost& host) {
    if (watched_ - first < count) [[unlikely]]
      watched_left(host);
  }

 private:
  static constexpr QueuePosition kNone = UINT64_MAX;

  void watch(QueuePosition position, QueueCore& core, QueueHost& host);
  void watched_left(QueueHost& host);

  QueuePosition watched_ = kNone;
  std::chrono::steady_clock::time_point watched_since_{};
};

}  // namespace coney
