#pragma once
// What a shard waits for: sockets, times, and tasks. A socket stays registered with the kernel
// while its handler goes on asking for it, so that a read costs no call beside the read. Used by
// one thread at a time, unless said.

#include <sys/epoll.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "broker/shard/socket_handler.h"
#include "broker/transport/file_descriptor.h"

namespace coney {

class EventLoop {
 public:
  using Clock = std::chrono::steady_clock;
  using Task = std::function<void()>;

  EventLoop();  // throws std::system_error when there are no descriptors

  // ---- any thread ----
  // Ends the present or the next wait(). A call to the system only while one is under way.
  void wake();
  void post(Task task);
  bool sleeps() const { return state_.load(std::memory_order_relaxed) == State::kSleeps; }

  // ---- who has the loop ----
  std::unique_ptr<SocketWatch> watch(int fd, SocketHandler& handler);
  void post_at(Clock::time_point time, Task task);
  // The same, in place of the one that was set before.
  void set_alarm(Clock::time_point time, Task task);
  // Until there may be something to do. Meanwhile `owner` is unlocked, and another thread may have
  // the loop for what stands above.
  void wait(std::unique_lock<std::mutex>& owner);
  // Without waiting. False: there is nothing to do.
  bool poll();
  void run_tasks(Clock::time_point now);
  // Calls the handler of the next socket that was found ready. False: there is none.
  bool serve_socket();

 private:
  class Watch;
  enum class State : std::uint8_t { kRuns, kSleeps, kWoken };

  void find_ready(int timeout);

  FileDescriptor epoll_, waker_;
  std::vector<Watch*> watches_;  // by descriptor
  std::array<epoll_event, 128> ready_{};
  std::size_t next_ready_ = 0, end_ready_ = 0;
  std::multimap<Clock::time_point, Task> timers_;
  decltype(timers_)::iterator alarm_ = timers_.end();

  std::atomic<State> state_{State::kRuns};
  std::mutex mutex_;
  std::vector<Task> tasks_;  // guarded by mutex_
};

}  // namespace coney
