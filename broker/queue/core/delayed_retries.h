#pragma once
// The positions of returned messages that wait before they become ready again. A message waits
// because of its queue's settings, or is scheduled: its consumer has named a delivery time. Times
// are milliseconds of a monotonic clock. Pure.

#include <algorithm>
#include <cassert>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "persistence/stored_ids.h"

namespace coney {

class DelayedRetries {
 public:
  void set_time(std::uint64_t now) { now_ = now; }
  bool empty() const { return waiting_.empty(); }
  std::uint64_t size() const { return waiting_.size(); }
  std::optional<std::uint64_t> next_time() const {
    return empty() ? std::nullopt : std::optional(waiting_.front().time);
  }

  void add(QueuePosition position, std::uint64_t delay) { push({now_ + delay, position, false}); }
  void schedule(QueuePosition position, std::uint64_t delay) {
    push({now_ + delay, position, true});
  }
  bool has_due() const { return !empty() && waiting_.front().time <= now_; }
  // Takes the message that was due first. REQUIRES: has_due()
  QueuePosition take_due() {
    assert(has_due());
    std::ranges::pop_heap(waiting_, std::greater<>());
    const QueuePosition position = waiting_.back().position;
    waiting_.pop_back();
    return position;
  }
  // Takes all messages, in ascending order.
  std::vector<QueuePosition> take_all() {
    std::vector<QueuePosition> taken(waiting_.size());
    std::ranges::transform(waiting_, taken.begin(), &Retry::position);
    clear();
    std::ranges::sort(taken);
    return taken;
  }

  // From now on, each scheduled message waits as long as `delay_of` says.
  using DelayOf = std::function<std::optional<std::uint64_t>(QueuePosition)>;
  void reschedule(const DelayOf& delay_of) {
    const auto update = [&](QueuePosition position, std::uint64_t& time) {
      if (const auto delay = delay_of(position)) time = now_ + *delay;
    };
    for (Retry& each : waiting_) {
      if (each.is_scheduled) update(each.position, each.time);
    }
    for (auto& [position, time] : expected_) update(position, time);
    std::ranges::make_heap(waiting_, std::greater<>());
  }

  // ---- messages that were scheduled before a restart or a change of leader ----
  // Such a message is among the ready ones, perhaps on disk, until it is the next one.
  void expect(QueuePosition position, std::uint64_t delay) { expected_[position] = now_ + delay; }
  bool expects_any() const { return !expected_.empty(); }
  // The message is the next one. Returns true if it is scheduled now.
  bool schedule_if_expected(QueuePosition position) {
    const auto found = expected_.extract(position);
    if (!found || found.mapped() <= now_) return false;
    push({found.mapped(), position, true});
    return true;
  }
  void forget_expected() { expected_.clear(); }

  void clear() {
    waiting_ = {};
    forget_expected();
  }

 private:
  struct Retry {
    std::uint64_t time = 0;
    QueuePosition position = 0;
    bool is_scheduled = false;
    auto operator<=>(const Retry&) const = default;
  };

  void push(const Retry& retry) {
    waiting_.push_back(retry);
    std::ranges::push_heap(waiting_, std::greater<>());
  }

  std::vector<Retry> waiting_;  // A heap, with the earliest in front.
  std::map<QueuePosition, std::uint64_t> expected_;
  std::uint64_t now_ = 0;
};

}  // namespace coney
