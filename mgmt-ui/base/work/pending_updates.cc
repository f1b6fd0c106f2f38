#include "mgmt-ui/base/work/pending_updates.h"

#include <cassert>
#include <utility>

namespace coney::management {

void PendingUpdates::applied() {
  assert(applied_ < announced_);
  ++applied_;
  while (!waiters_.empty() && waiters_.front().updates <= applied_) {
    const std::function<void()> then = std::move(waiters_.front().then);
    waiters_.pop_front();
    then();
  }
}

void PendingUpdates::await(std::function<void()> then) {
  const std::uint64_t updates = announced_;
  if (updates == applied_) {
    then();
  } else {
    waiters_.push_back({updates, std::move(then)});
  }
}

}  // namespace coney::management
