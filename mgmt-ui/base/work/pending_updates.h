#pragma once
// Counts the updates that another thread has announced and the management has not yet applied, and
// keeps the requests that wait for them.

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>

namespace coney::management {

class PendingUpdates {
 public:
  // Any thread may call this. The other functions belong to the management's thread.
  void announce() { ++announced_; }
  // The oldest pending update has been applied.
  void applied();
  // Calls `then` once the updates announced until now are applied. Later ones do not delay it.
  void await(std::function<void()> then);
  // Lets go of the waiting functions without calling them. REQUIRES: the thread has ended.
  void clear() { waiters_.clear(); }

 private:
  struct Waiter {
    std::uint64_t updates;
    std::function<void()> then;
  };

  std::atomic<std::uint64_t> announced_ = 0;
  std::uint64_t applied_ = 0;
  std::deque<Waiter> waiters_;
};

}  // namespace coney::management
