#include "broker/shard/queue_timers.h"

#include <algorithm>

#include "broker/shard/event_loop.h"

namespace coney {

void QueueTimers::wake_at(QueueId queue, std::uint64_t time) {
  highest_offset_ = std::max(highest_offset_, clock_offset());
  wakes_.push({time, queue});
  if (wakes_.top().time == time) start_timer();
}

void QueueTimers::wake_at_uptime(QueueId queue, std::uint64_t time) {
  uptime_wakes_.push({time, queue});
  if (time < next_wake_) start_timer();
}

// Long waits are split, because the wall clock may be set meanwhile.
void QueueTimers::start_timer() {
  constexpr std::uint64_t kLongestWait = 60'000, kBetweenClockChecks = 1000;  // Milliseconds.
  const std::uint64_t now = host_.uptime();
  std::uint64_t next = now + kLongestWait;
  if (!uptime_wakes_.empty()) next = std::min(next, uptime_wakes_.top().time);
  if (!wakes_.empty()) {
    const std::uint64_t wall_now = host_.wall_time();
    const std::uint64_t rest = std::max(wakes_.top().time, wall_now) - wall_now;
    next = std::min(next, now + std::min(rest, kBetweenClockChecks));
  }
  if (next >= next_wake_) return;
  next_wake_ = next;
  loop_.set_alarm(made_at_ + std::chrono::milliseconds(next), [this] { wake_queues(); });
}

std::int64_t QueueTimers::clock_offset() const {
  return static_cast<std::int64_t>(host_.wall_time() - host_.uptime());
}

void QueueTimers::notice_clock_set_back() {
  constexpr std::int64_t kTolerance = 1000;  // Milliseconds.
  const std::int64_t offset = clock_offset();
  highest_offset_ = std::max(highest_offset_, offset);
  if (offset + kTolerance >= highest_offset_) return;
  highest_offset_ = offset;
  for (const Wake& wake : wakes_.all()) uptime_wakes_.push({0, wake.queue});
}

void QueueTimers::wake_queues() {
  notice_clock_set_back();
  wake_queues(wakes_, host_.wall_time());
  wake_queues(uptime_wakes_, host_.uptime());
  next_wake_ = UINT64_MAX;
  if (!wakes_.empty() || !uptime_wakes_.empty()) start_timer();
}

// A queue that asks for a past time again is woken in the next iteration, after sockets and mail.
void QueueTimers::wake_queues(Wakes& wakes, std::uint64_t now) {
  std::vector<QueueId> due;
  for (; !wakes.empty() && wakes.top().time <= now; wakes.pop()) due.push_back(wakes.top().queue);
  for (const QueueId id : due) {
    if (Queue* queue = queues_.find(id)) queue->on_time();
  }
}

}  // namespace coney
