#pragma once
// Whoever consumes comes first. A queue that grows although its consumers are fast would go to the
// disk and back, at their expense: its publishers wait until it is as short as it was. Consumers
// are fast when they keep a good part of the shard busy; for slower ones nobody waits. Pure.

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "broker/ids.h"
#include "broker/queue/interfaces/backlog.h"

namespace coney {

class PublisherFlow {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds kInterval{20};  // consumers are judged so often
  static constexpr std::chrono::milliseconds kStopped{60};   // after so long without a delivery
  static constexpr std::chrono::seconds kForgotten{2};       // after it was last seen behind
  // In Backlog::work(). A queue may grow by so much before anybody waits.
  static constexpr std::uint64_t kSlack = 1000;
  // A second: of all queues that are behind together, and of each at least.
  static constexpr std::uint64_t kFast = 200'000, kFastEach = 5'000;

  bool empty() const { return queues_.empty(); }
  // After a publish to a queue that is behind. True: the publisher is to wait until it is released.
  bool holds(QueueId queue, const Backlog& backlog, ConnectionId publisher, Time now);
  // After each turn, and each kInterval: who may go on. `backlog_of`: none when the queue is gone.
  std::vector<ConnectionId> release(
      const std::function<std::optional<Backlog>(QueueId)>& backlog_of, Time now);

 private:
  struct Behind {
    std::uint64_t mark = 0;       // publishers go on at this much work
    std::uint64_t delivered = 0;  // at the last release()
    std::uint64_t done = 0;       // work, since it was judged
    std::uint64_t rate = 0;       // a second, of late
    Time judged_at{}, delivered_at{}, behind_at{};
    bool is_fast = false;
    std::vector<ConnectionId> held{};
  };
  void follow(Behind& queue, const Backlog& backlog, Time now);

  std::map<QueueId, Behind> queues_;
  std::uint64_t rate_ = 0;  // of all of them
};

}  // namespace coney
