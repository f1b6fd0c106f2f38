#pragma once
// What the client of a single active consumer has been told, and whether it has answered. The
// client is told only of changes, because clients fail if they are told one state twice. Pure.

#include <chrono>
#include <cstdint>
#include <optional>

namespace coney::stream_protocol {

class GroupTurn {
 public:
  using Time = std::chrono::steady_clock::time_point;

  bool is_active() const { return is_active_; }
  // These two are for Consumers::report_turn().
  bool holds() const { return is_active_ || (awaited_ && !is_silent_); }
  bool is_silent() const { return is_silent_; }

  // The client is sent a ConsumerUpdate with the opposite of its state. Answers to earlier updates
  // no longer count.
  void change(std::uint32_t correlation, Time now) {
    is_active_ = !is_active_;
    awaited_ = correlation;
    if (!is_silent_) asked_at_ = now;
  }
  // Returns false if this is not the answer to the last update.
  bool take_answer(std::uint32_t correlation) {
    if (awaited_ != correlation) return false;
    awaited_.reset();
    is_silent_ = false;
    return true;
  }
  bool has_waited(Time::duration time, Time now) const {
    return awaited_ && now - asked_at_ >= time;
  }
  // Returns true if the client has become silent with this call.
  bool fall_silent_after(Time::duration time, Time now) {
    if (is_silent_ || !has_waited(time, now)) return false;
    is_silent_ = true;
    return true;
  }

 private:
  bool is_active_ = false;
  bool is_silent_ = false;
  std::optional<std::uint32_t> awaited_;
  Time asked_at_{};
};

}  // namespace coney::stream_protocol
