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
    if (all_.is_turn_taken.exchange(true)) return false;
    turn_since_ = now;
    bytes_before_turn_ = bytes_;
    return true;
  }
  void give_up_turn() {
    if (turn_since_) all_.is_turn_taken = false;
    turn_since_.reset();
  }
  // The client is so slow that it keeps others waiting.
  bool wastes_turn(Time now, Time last_read) const {
    constexpr std::chrono::seconds kSilence{2}, kWholeTurn{60};
    return turn_since_ && all_.are_too_large() &&
           (now - std::max(last_read, *turn_since_) > kSilence || now - *turn_since_ > kWholeTurn);
  }

 private:
  UnfinishedFrames& all_;
  std::uint64_t bytes_ = 0, bytes_before_turn_ = 0;
  std::optional<Time> turn_since_;
};

}  // namespace coney
