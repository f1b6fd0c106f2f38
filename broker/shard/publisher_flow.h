#pragma once
// Gives consumers priority over publishers. A queue that grows although its consumers are fast
// would be paged out and in again at their expense, so its publishers wait until the queue has
// shrunk to its former length. Consumers are fast if they keep a good part of the shard busy;
// publishers never wait for slower consumers. Pure.

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/backlog.h"

namespace coney {

class PublisherFlow {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // The interval at which consumers are judged.
  static constexpr std::chrono::milliseconds kInterval{20};
  // Consumers count as stopped after this time without a delivery.
  static constexpr std::chrono::milliseconds kStopped{60};
  // A queue is forgotten this long after it was last behind.
  static constexpr std::chrono::seconds kForgotten{2};
  // A queue may grow by this much Backlog::work() before its publishers wait.
  static constexpr std::uint64_t kSlack = 1000;
  // The work per second that counts as fast: for all queues that are behind together, and for each.
  static constexpr std::uint64_t kFast = 200'000, kFastEach = 5'000;

  bool empty() const { return queues_.empty(); }
  // Is called after a publish to a queue that is behind. Returns true if the publisher has to wait
  // until it is released.
  bool holds(QueueId queue, const Backlog& backlog, ConnectionId publisher, Time now);
  // Is called after each turn and each kInterval. Returns the publishers that may continue.
  // `backlog_of` returns nullopt for a queue that is gone.
  std::vector<ConnectionId> release(
      const std::function<std::optional<Backlog>(QueueId)>& backlog_of, Time now);

 private:
  struct Behind {
    std::uint64_t mark = 0;  // Publishers continue when the backlog has fallen to this much work.
    std::uint64_t delivered = 0;  // at the last release()
    std::uint64_t done = 0;       // The work done since judged_at.
    std::uint64_t rate = 0;       // The moving average of the work per second.
    Time judged_at{}, delivered_at{}, behind_at{};
    bool is_fast = false;
    std::vector<ConnectionId> held{};
  };
  void follow(Behind& queue, const Backlog& backlog, Time now);

  std::map<QueueId, Behind> queues_;
  std::uint64_t rate_ = 0;  // The sum of all queues' rates.
};

}  // namespace coney
