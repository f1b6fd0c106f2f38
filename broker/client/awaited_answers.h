#pragma once
// The answers that a connection expects from queues, timers and login backends. At first the whole
// connection waits, which is cheapest and keeps its channels in order. If a queue is slow, the
// channel that has asked is *suspended*: it waits alone, and the other channels go on. Used on the
// connection's shard.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/queue_call.h"

namespace coney {

class AwaitedAnswers {
 public:
  using Then = std::function<void(QueueAnswer&)>;
  struct Request {
    QueueId queue;
    Then then;
    ChannelNumber channel = 0;  // As in QueueCaller.
    bool may_suspend = false;
    bool has_seen_tick = false;
  };

  // The channel of a request that `is_slow` is suspended at once, if it may be.
  void add(Request request, bool is_slow = false);
  // Removes the channel's oldest request to the queue. Returns null if there is none.
  Then take(ChannelNumber channel, QueueId queue);

  bool empty() const { return blocking_.empty() && suspended_.empty(); }
  bool blocks_connection() const { return !blocking_.empty(); }
  bool has_suspended() const { return !suspended_.empty(); }
  bool is_suspended(ChannelNumber channel) const { return suspended_.contains(channel); }
  // The lowest channel whose suspension has ended since forget_released() was called for it. The
  // channel may be suspended again by now.
  std::optional<ChannelNumber> first_released() const;
  void forget_released(ChannelNumber channel) { released_.erase(channel); }

  // Suspends the channels that have waited since the last tick, and returns whether there were any.
  bool tick();
  // The whole connection waits for the present requests.
  void block_until_tick();
  // The same for good, and also for the requests that their answers lead to.
  void block_until_answered();

 private:
  std::vector<Request> blocking_;
  std::multimap<ChannelNumber, Request> suspended_;
  std::set<ChannelNumber> released_;
  bool may_suspend_ = true;
};

}  // namespace coney
