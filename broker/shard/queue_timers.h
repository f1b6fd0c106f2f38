#pragma once
// Calls Queue::on_time() at the times that a shard's queues have asked for, with one timer of the
// event loop for all of them. Used on the shard's thread.

#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "broker/queue/interfaces/queue_host.h"
#include "broker/shard/queue_table.h"

namespace coney {

class EventLoop;

class QueueTimers {
 public:
  // `made_at` is the time at which the host's uptime() was 0.
  QueueTimers(const QueueHost& host, QueueHost::Clock::time_point made_at, EventLoop& loop,
              const QueueTable& queues)
      : host_(host), made_at_(made_at), loop_(loop), queues_(queues) {}

  // The times are milliseconds of QueueHost::wall_time() and of uptime(). A queue that waits for
  // the wall clock is also woken when that clock is set back.
  void wake_at(QueueId queue, std::uint64_t time);
  void wake_at_uptime(QueueId queue, std::uint64_t time);

 private:
  struct Wake {
    std::uint64_t time = 0;
    QueueId queue;
    bool operator>(const Wake& other) const { return time > other.time; }
  };
  struct Wakes : std::priority_queue<Wake, std::vector<Wake>, std::greater<>> {
    const std::vector<Wake>& all() const { return c; }
  };

  void start_timer();
  std::int64_t clock_offset() const;
  void notice_clock_set_back();
  void wake_queues();
  void wake_queues(Wakes& wakes, std::uint64_t now);

  const QueueHost& host_;
  const QueueHost::Clock::time_point made_at_;
  EventLoop& loop_;
  const QueueTable& queues_;
  Wakes wakes_, uptime_wakes_;
  std::int64_t highest_offset_ = 0;       // Of clock_offset(), since the clock was last set back.
  std::uint64_t next_wake_ = UINT64_MAX;  // The uptime at which the timer fires.
};

}  // namespace coney
