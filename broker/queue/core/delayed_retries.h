#pragma once
// The positions of returned messages that wait before they become ready again. Times are
// milliseconds of a monotonic clock. Pure.

#include <cassert>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <vector>

#include "persistence/stored_ids.h"

namespace coney {

class DelayedRetries {
 public:
  void set_time(std::uint64_t now) { now_ = now; }
  bool empty() const { return waiting_.empty(); }
  std::uint64_t size() const { return waiting_.size(); }
  std::optional<std::uint64_t> next_time() const {
    return empty() ? std::nullopt : std::optional(waiting_.top().time);
  }

  void add(QueuePosition position, std::uint64_t delay) { waiting_.push({now_ + delay, position}); }
  bool has_due() const { return !empty() && waiting_.top().time <= now_; }
  // Takes the message that was due first. REQUIRES: has_due()
  QueuePosition take_due() {
    assert(has_due());
    const QueuePosition position = waiting_.top().position;
    waiting_.pop();
    return position;
  }
  void clear() { waiting_ = {}; }

 private:
  struct Retry {
    std::uint64_t time = 0;
    QueuePosition position = 0;
    auto operator<=>(const Retry&) const = default;
  };

  std::priority_queue<Retry, std::vector<Retry>, std::greater<>> waiting_;
  std::uint64_t now_ = 0;
};

}  // namespace coney
