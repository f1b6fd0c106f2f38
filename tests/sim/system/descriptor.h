#pragma once
// What a file descriptor of a simulated process stands for. As in the kernel, a function that
// fails returns the negative errno.

#include <sys/epoll.h>

#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/sim/system/scheduler.h"

namespace coney::sim::os {

class Epoll;

class Descriptor : public std::enable_shared_from_this<Descriptor> {
 public:
  virtual ~Descriptor() = default;

  // These two never block: they return -EAGAIN.
  virtual long read(std::span<char>) { return -EINVAL; }
  virtual long write(std::string_view) { return -EINVAL; }
  // EPOLLIN and its like, which have the values of POLLIN and its like.
  virtual std::uint32_t readiness() const { return EPOLLIN | EPOLLOUT; }
  virtual void close() {}

  // Tells those who wait that the readiness may have changed.
  void notify();
  void leave_epolls();

  bool is_blocking = true;
  bool is_read_only = false;
  WaitQueue waiters;

 private:
  friend class Epoll;
  std::vector<std::pair<Epoll*, int>> epolls_;
};

class EventCounter final : public Descriptor {
 public:
  explicit EventCounter(std::uint64_t count) : count_(count) {}

  long read(std::span<char> into) override;
  long write(std::string_view bytes) override;
  std::uint32_t readiness() const override { return count_ != 0 ? EPOLLIN | EPOLLOUT : EPOLLOUT; }

 private:
  std::uint64_t count_;
};

// Expires once for each call of set().
class Timer final : public Descriptor {
 public:
  void set(Time deadline);
  std::uint32_t readiness() const override;

 private:
  Time deadline_ = kNever;
};

class Epoll final : public Descriptor {
 public:
  long control(int operation, int fd, Descriptor& descriptor, const epoll_event* event);
  // Blocks until a descriptor is ready, or until the deadline.
  long wait(std::span<epoll_event> into, Time deadline);
  void close() override;

 private:
  friend class Descriptor;
  struct Interest {
    Descriptor* descriptor = nullptr;
    epoll_event event{};
  };

  void remove(int fd);
  void look_at(int fd);
  std::size_t collect(std::span<epoll_event> into);

  std::map<int, Interest> interests_;
  std::set<int> candidates_;
};

}  // namespace coney::sim::os
