#pragma once
// Tracks the progress of a shard's shutdown. First its clients get time to close their connections.
// Then all shards go through a few rounds together, so that work between shards completes, such as
// a dead letter on its way to a target and the confirmation on its way back. Pure.

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace coney {

class Shutdown {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // The rounds may take this long after the clients' time is over.
  static constexpr std::chrono::milliseconds kGraceOfRounds{300};

  bool has_begun() const { return has_begun_; }
  void begin(Time clients_until) {
    has_begun_ = true;
    clients_until_ = clients_until;
  }
  // A shard, which may be this one, has finished this round.
  void heard(std::uint32_t round) { ++heard_.at(round); }
  // Goes on to the next round if this one is over. In round 0 the shard still has connections,
  // or queues that have ended with them.
  bool advance(Time now, bool has_work, std::size_t shards) {
    const bool is_over =
        round_ == 0 ? !has_work || now >= clients_until_ : heard_.at(round_ - 1) == shards;
    round_ += is_over ? 1 : 0;
    return is_over;
  }
  std::uint32_t round() const { return round_; }
  bool is_in_last_round() const { return round_ == kRounds; }
  bool is_complete(Time now) const {
    return has_begun_ && (is_in_last_round() || now >= clients_until_ + kGraceOfRounds);
  }

 private:
  static constexpr std::uint32_t kRounds = 4;

  bool has_begun_ = false;
  std::uint32_t round_ = 0;
  std::array<std::uint32_t, kRounds> heard_{};
  Time clients_until_{};
};

}  // namespace coney
