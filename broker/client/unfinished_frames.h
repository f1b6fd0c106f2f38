#pragma once
// Bounds the memory of the large frames that a node's clients have begun. Once they exceed the
// budget, only the connection that has the *turn* is read. So some frame is always finished, which
// a memory alarm would prevent.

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

// The share of one connection, from the time that its frame is large until the frame is handled.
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

  void resize(std::uint64_t bytes) {
    all_.bytes += bytes - bytes_;
    bytes_ = bytes;
  }
  // Takes the turn if that is necessary and possible.
  bool may_grow(Time now) {
    if (turn_since_ || !all_.are_too_large()) return true;
    if (all_.is_turn_taken.exchange(true)) return false;
    turn_since_ = now;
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
  std::uint64_t bytes_ = 0;
  std::optional<Time> turn_since_;
};

}  // namespace coney
