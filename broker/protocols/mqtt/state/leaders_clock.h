#pragma once
// What a node knows of the clock by which all nodes order their clients' CONNECTs and retained
// messages. That is a steady clock of the log's leader, so setting a wall clock does not move it.
// It jumps only with a change of leader. An answer takes time, so the node knows the clock only
// between two bounds. All times are milliseconds. Pure.

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>

namespace coney {

class LeadersClock {
 public:
  // Until a leader answers, and so on a single node, the clock shows `origin` at uptime 0.
  explicit LeadersClock(std::uint64_t origin) : lowest_origin_(origin), highest_origin_(origin) {}

  // The leader has read `time` between these two uptimes of this node. As long as `source` stays
  // the same, any difference from the bounds is drift, and a slow answer does not widen them.
  void note(std::uint64_t source, std::uint64_t time, std::uint64_t asked_at,
            std::uint64_t answered_at) {
    constexpr std::uint64_t kTolerance = 48;
    constexpr std::uint64_t kPerDrift = 32;  // The two clocks may drift apart by three percent.
    assert(asked_at <= answered_at && answered_at_ <= answered_at);
    if (source != source_.value_or(source) &&
        (time > latest_at(answered_at) + kTolerance || time + kTolerance < earliest_at(asked_at)))
      jumped_at_ = answered_at;
    const std::uint64_t drift = answered_at / kPerDrift - answered_at_ / kPerDrift;
    const std::uint64_t lowest = time - answered_at, highest = time - asked_at;
    lowest_origin_ = std::max(lowest, lowest_origin_ - drift);
    highest_origin_ = std::min(highest, highest_origin_ + drift);
    if (source != source_ || lowest_origin_ > highest_origin_) {
      lowest_origin_ = lowest;
      highest_origin_ = highest;
    }
    is_known_ = true;
    source_ = source;
    answered_at_ = answered_at;
  }
  // A leader of release 0.4.0 tells no time, so the nodes have no common clock.
  void note_silence() { is_known_ = false; }

  bool is_known() const { return is_known_; }
  std::uint64_t earliest_at(std::uint64_t uptime) const { return lowest_origin_ + uptime; }
  std::uint64_t latest_at(std::uint64_t uptime) const { return highest_origin_ + uptime; }
  bool has_jumped_since(std::uint64_t uptime) const { return jumped_at_ >= uptime; }

 private:
  std::uint64_t lowest_origin_, highest_origin_;
  std::uint64_t answered_at_ = 0;
  std::optional<std::uint64_t> source_, jumped_at_;
  bool is_known_ = true;
};

}  // namespace coney
