#pragma once
// The wall clock as a queue was last told it, and the time at which a lane's next message is due to
// leave. The clock may be set back, or may have been ahead when a message got its time. Times are
// milliseconds since 1970. Pure.

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>

#include "broker/queue/core/lane_set.h"
#include "broker/queue/core/queue_sink.h"

namespace coney {

class ExpiryClock {
 public:
  // `sink` knows the ages of messages. `relays` is QueueSettings::relays().
  ExpiryClock(const LaneSet& lanes, QueueSink& sink, bool relays)
      : lanes_(lanes), sink_(sink), relays_(relays) {}

  std::uint64_t now() const { return now_; }
  void set(std::uint64_t now) {
    if (now + kTolerance < now_) [[unlikely]] {
      was_set_back_ = true;
      plausible_time_ = 0;
    }
    now_ = now;
  }
  // Like set(), but an earlier time does not count as a clock that was set back.
  void assume(std::uint64_t now) { now_ = now; }

  // See QueueCore::set_declared_ttl().
  void set_declared_ttl(std::optional<std::int64_t> ttl) { declared_ttl_ = ttl; }
  // Messages get this TTL from the queue's settings from now on.
  void note_ttl(std::optional<std::int64_t> ttl) { longest_ttl_ = std::max(longest_ttl_, ttl); }

  // Whether the lane's next message has a time that is not after `by`. REQUIRES: lane.has_next()
  static bool is_expired(MessageLane& lane, std::uint64_t by) {
    assert(lane.has_next());
    const std::uint64_t time = lane.find(lane.peek())->time();
    return time != 0 && time <= by;
  }
  // When the lane's next message is to leave, or UINT64_MAX for never. REQUIRES: lane.has_next()
  std::uint64_t due_time(MessageLane& lane) { return due_time(lane, lane.peek()); }
  // The same for any message whose content is in memory.
  std::uint64_t due_time(MessageLane& lane, QueuePosition place);

 private:
  static constexpr std::uint64_t kTolerance = 1000;

  std::optional<std::uint64_t> longest_stay(const MessageLane& lane, const Message& message) const;

  const LaneSet& lanes_;
  QueueSink& sink_;
  std::uint64_t now_ = 0;
  std::uint64_t plausible_time_ = 0;  // The last time of a message that due_time() has believed.
  std::optional<std::int64_t> declared_ttl_, longest_ttl_;
  const bool relays_;
  bool was_set_back_ = false;
};

}  // namespace coney
