// The messages that wait for their delivery time, at about five bytes each. Times are milliseconds
// since 1970. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/queue/dispatch/number_queue.h"
#include "broker/queue/dispatch/position_bits.h"

namespace coney {

class Timetable {
 public:
  std::uint64_t size() const { return waiting_.size(); }
  std::uint64_t size_at(QueueLevel level) const {
    return level < by_level_.size() ? by_level_[level] : 0;
  }
  std::uint64_t memory() const { return waiting_.memory() + entries_ * kUsualBytes; }
  bool contains(QueuePosition position) const { return waiting_.contains(position); }
  // REQUIRES: a position that is added again has the same time.
  void add(QueuePosition position, std::uint64_t time);
  // Returns false if the message does not wait.
  bool remove(QueuePosition position);
  std::optional<std::uint64_t> next_time();
  // Removes and returns the earliest message, if it is due.
  std::optional<QueuePosition> take_due(std::uint64_t now);
  // The number of messages that are due by each of these ascending times and not by an earlier one,
  // and then the number of the others. Above 32,768 messages, it is estimated from a sample.
  std::vector<std::uint64_t> count_by(std::span<const std::uint64_t> times) const;

 private:
  static constexpr std::size_t kRunLength = 1024, kSampledRuns = 32, kUsualBytes = 6;

  struct Due {
    std::uint64_t time = 0;
    QueuePosition position = 0;
    auto operator<=>(const Due&) const = default;
  };
  // Entries in ascending order.
  struct Run {
    NumberQueue times, positions;

    Due front() const { return {times.front(), positions.front()}; }
    void pop() {
      times.pop();
      positions.pop();
    }
  };

  void push(Due due);
  bool is_first_recent() const;
  Due first() const { return is_first_recent() ? recent_.front() : runs_.front().front(); }
  void pop();
  void drop_removed();

  PositionBits waiting_;
  std::vector<std::uint64_t> by_level_;
  // Both are heaps with the earliest in front, and still have some entries of removed messages.
  std::vector<Due> recent_;
  std::vector<Run> runs_;
  std::uint64_t entries_ = 0;
};

}  // namespace coney
