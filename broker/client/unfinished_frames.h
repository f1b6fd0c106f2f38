#pragma once
// Bounds the memory of the large frames, and of the messages of several frames, that a node's
// clients have begun. Once they exceed the budget, only the connection that has the *turn* is read.
// So some frame or message is always finished, which a memory alarm would prevent.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

namespace coney {

// One for the node. Any thread may use it.
struct UnfinishedFrames {
  std::atomic<std::uint64_t> budget{UINT64_MAX};
  std::atomic<std::uint64_t> bytes{0};
  std::atomic<bool> is_turn_taken{false};
  std::atomic<std::chrono::steady_clock::time_point> turn_wanted_at{};

  void set_memory_limit(std::uint64_t limit) { budget = limit / 4; }
  bool are_too_large() const { return bytes > budget; }
};

// The share of one connection, for as long as its unfinished input is large.
class UnfinishedFrame {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // `all` outlives it.
  explicit UnfinishedFrame(UnfinishedFrames& all) : all_(all) {}
  UnfinishedFrame(const UnfinishedFrame&) = delete;
  UnfinishedFrame& operator=(const UnfinishedFrame&) = delete;
  ~UnfinishedFrame() {
    resize(0);
    give_up_turn();
  }

  // A turn ends when the connection has less than it began the turn with.
  void resize(std::uint64_t bytes) {
    if (bytes < bytes_before_turn_) give_up_turn();
    all_.bytes += bytes - bytes_;
    bytes_ = bytes;
  }
  // Takes the turn if that is necessary and possible.
  bool may_grow(Time now) {
    if (turn_since_ || !all_.are_too_large()) return true;
    if (all_.is_turn_taken.exchange(true)) {
      all_.turn_wanted_at = now;
      return false;
    }
    turn_since_ = advanced_at_ = now;
    bytes_before_turn_ = bytes_at_advance_ = bytes_;
    return true;
  }
  void give_up_turn() {
    if (turn_since_) all_.is_turn_taken = false;
    turn_since_.reset();
  }
  // The client is so slow that it keeps others waiting.
  bool wastes_turn(Time now, bool has_alarm) {
    constexpr std::chrono::seconds kStep{2}, kStepInAlarm{10}, kWholeTurn{60};
    constexpr std::uint64_t kBytesOfStep = 128 << 10;
    if (!turn_since_) return false;
    const bool hinders =
        all_.are_too_large() && (has_alarm || now - all_.turn_wanted_at.load() < kStep);
    if (!hinders) turn_since_ = now;
    if (!hinders || bytes_ >= bytes_at_advance_ + kBytesOfStep) {
      advanced_at_ = now;
      bytes_at_advance_ = bytes_;
    }
    return now - advanced_at_ > (has_alarm ? kStepInAlarm : kStep) ||
           now - *turn_since_ > kWholeTurn;
  }
  bool is_beyond_budget() const { return all_.are_too_large(); }

 private:
  UnfinishedFrames& all_;
  std::uint64_t bytes_ = 0, bytes_before_turn_ = 0, bytes_at_advance_ = 0;
  Time advanced_at_;
  std::optional<Time> turn_since_;
};

}  // namespace coney
