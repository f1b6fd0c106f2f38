#pragma once
// A shard's event loop, which waits for sockets, timers and tasks. A socket stays registered with
// the kernel while its handler keeps asking for events, so a read needs no extra system call. Used
// by one thread at a time, unless noted otherwise.

#include <sys/epoll.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "broker/base/transport/file_descriptor.h"
#include "broker/shard/socket_handler.h"

namespace coney {

class EventLoop {
 public:
  using Clock = std::chrono::steady_clock;
  using Task = std::function<void()>;

  EventLoop();  // Throws std::system_error if no file descriptors are left.

  // ---- any thread ----
  // Ends the current or the next wait(). Makes a system call only while the loop is sleeping.
  void wake();
  void post(Task task);
  bool sleeps() const { return state_.load(std::memory_order_relaxed) == State::kSleeps; }

  // ---- the thread that owns the loop ----
  std::unique_ptr<SocketWatch> watch(int fd, SocketHandler& handler);
  void post_at(Clock::time_point time, Task task);
  // Like post_at(), but replaces the previous alarm.
  void set_alarm(Clock::time_point time, Task task);
  // Blocks until there may be work. Meanwhile `owner` is unlocked, and another thread may own the
  // loop and call the methods above.
  void wait(std::unique_lock<std::mutex>& owner);
  // Like wait(), but does not block. Returns false if there is no work.
  bool poll();
  void run_tasks(Clock::time_point now);
  // Calls the handler of the next ready socket. Returns false if there is none.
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
