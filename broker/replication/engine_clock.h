#pragma once
// The clock of a group's engine, in milliseconds. It runs more slowly while the group is quiescent,
// which delays heartbeats and elections by the same factor. Pure.

#include <algorithm>
#include <cstdint>

namespace coney {

class EngineClock {
 public:
  std::uint64_t at(std::uint64_t now) const { return shown_ + (now - since_) / slowdown_; }
  // Returns the real time at which this clock shows `time`.
  std::uint64_t when(std::uint64_t time) const {
    return since_ + (std::max(time, shown_) - shown_) * slowdown_;
  }
  unsigned slowdown() const { return slowdown_; }
  void set_slowdown(unsigned slowdown, std::uint64_t now) {
    if (slowdown == slowdown_) return;
    shown_ = at(now);
    since_ = now;
    slowdown_ = slowdown;
  }

 private:
  std::uint64_t since_ = 0, shown_ = 0;
  unsigned slowdown_ = 1;
};

}  // namespace coney
