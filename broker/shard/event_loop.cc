#include "broker/shard/event_loop.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "broker/base/log/log.h"

namespace coney {

// An event is unregistered lazily, when the kernel reports it although nobody waits for it.
class EventLoop::Watch final : public SocketWatch {
 public:
  Watch(EventLoop& loop, int fd, SocketHandler& handler)
      : loop_(loop), fd_(fd), handler_(handler) {}
  ~Watch() override {
    register_for(0);
    loop_.watches_[static_cast<std::size_t>(fd_)] = nullptr;
  }

  void wait_readable() override { want(EPOLLIN); }
  void wait_writable() override { want(EPOLLOUT); }

  // The handler may destroy the watch.
  void report(std::uint32_t event) {
    if ((wanted_ & event) == 0) return register_for(registered_ & ~event);
    wanted_ &= ~event;
    event == EPOLLIN ? handler_.on_readable() : handler_.on_writable();
  }

 private:
  void want(std::uint32_t event) {
    wanted_ |= event;
    register_for(registered_ | event);
  }
  void register_for(std::uint32_t events) {
    if (events == registered_) return;
    epoll_event change{.events = events, .data = {.fd = fd_}};
    const int how = registered_ == 0 ? EPOLL_CTL_ADD : events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
    if (::epoll_ctl(loop_.epoll_.get(), how, fd_, &change) == 0) return void(registered_ = events);
    log::error(log::Category::kConnection, "cannot watch a socket: {}",
               std::system_category().message(errno));
  }

  EventLoop& loop_;
  const int fd_;
  SocketHandler& handler_;
  std::uint32_t wanted_ = 0, registered_ = 0;
};

// The waker is edge-triggered, so each write wakes the loop and the waker is never read.
EventLoop::EventLoop()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)), waker_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  epoll_event woken{.events = EPOLLIN | EPOLLET, .data = {.fd = waker_.get()}};
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, waker_.get(), &woken) != 0) {
    throw std::system_error(errno, std::system_category(), "no descriptors for a shard");
  }
}

void EventLoop::wake() {
  if (state_.exchange(State::kWoken) == State::kSleeps) ::eventfd_write(waker_.get(), 1);
}

void EventLoop::post(Task task) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
  }
  wake();
}

std::unique_ptr<SocketWatch> EventLoop::watch(int fd, SocketHandler& handler) {
  const auto place = static_cast<std::size_t>(fd);
  if (place >= watches_.size()) watches_.resize(place + 1);
  auto made = std::make_unique<Watch>(*this, fd, handler);
  watches_[place] = made.get();
  return made;
}

void EventLoop::post_at(Clock::time_point time, Task task) {
  const auto added = timers_.emplace(time, std::move(task));
  if (added == timers_.begin() && sleeps()) wake();
}

void EventLoop::set_alarm(Clock::time_point time, Task task) {
  if (alarm_ != timers_.end()) timers_.erase(alarm_);
  post_at(time, std::move(task));
  alarm_ = std::prev(timers_.upper_bound(time));
}

// Sockets that were found ready earlier are served first, so that no socket starves.
void EventLoop::find_ready(int timeout) {
  if (next_ready_ != end_ready_) return;
  const int count =
      ::epoll_wait(epoll_.get(), ready_.data(), static_cast<int>(ready_.size()), timeout);
  next_ready_ = 0;
  end_ready_ = static_cast<std::size_t>(std::max(count, 0));
}

void EventLoop::wait(std::unique_lock<std::mutex>& owner) {
  constexpr Clock::duration kLongest = std::chrono::minutes(1);
  const Clock::duration left =
      timers_.empty() ? kLongest : std::min(kLongest, timers_.begin()->first - Clock::now());
  State runs = State::kRuns;
  if (left.count() > 0 && next_ready_ == end_ready_ &&
      state_.compare_exchange_strong(runs, State::kSleeps)) {
    owner.unlock();
    find_ready(static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
    owner.lock();
  } else {
    find_ready(0);
  }
  state_.exchange(State::kRuns);  // The read makes the writes before wake() visible.
}

bool EventLoop::poll() {
  find_ready(0);
  const bool is_due = !timers_.empty() && timers_.begin()->first <= Clock::now();
  return state_.exchange(State::kRuns) == State::kWoken || is_due || next_ready_ != end_ready_;
}

void EventLoop::run_tasks(Clock::time_point now) {
  std::vector<Task> due;
  {
    const std::lock_guard lock(mutex_);
    due.swap(tasks_);
  }
  while (!timers_.empty() && timers_.begin()->first <= now) {
    if (alarm_ == timers_.begin()) alarm_ = timers_.end();
    due.push_back(std::move(timers_.extract(timers_.begin()).mapped()));
  }
  for (const Task& task : due) task();
}

// The descriptor may belong to another socket by now, which then gets a harmless spurious event.
bool EventLoop::serve_socket() {
  if (next_ready_ == end_ready_) return false;
  const epoll_event found = ready_[next_ready_++];
  const auto place = static_cast<std::size_t>(found.data.fd);
  for (const std::uint32_t event : {EPOLLOUT, EPOLLIN}) {
    const bool is_ready = (found.events & (event | EPOLLERR | EPOLLHUP)) != 0;
    if (is_ready && place < watches_.size() && watches_[place]) watches_[place]->report(event);
  }
  return true;
}

}  // namespace coney
