#pragma once
// A node's estimate of the clock by which all nodes order their clients' CONNECTs. That is a steady
// clock of the log's leader, so setting a wall clock does not move it. It jumps only with a change
// of leader. All times are milliseconds. Pure.

#include <cassert>
#include <cstdint>
#include <optional>

namespace coney {

class LeadersClock {
 public:
  // Until a leader answers, and so on a single node, the clock shows `origin` at uptime 0.
  explicit LeadersClock(std::uint64_t origin) : origin_(origin) {}

  // The leader has read `time` between these two uptimes of this node. As long as `source` stays
  // the same, any difference from the estimate is drift, and a slow answer does not replace a
  // better one.
  void note(std::uint64_t source, std::uint64_t time, std::uint64_t asked_at,
            std::uint64_t answered_at) {
    constexpr std::uint64_t kTolerance = 48;
    assert(asked_at <= answered_at);
    if (source != source_.value_or(source) &&
        (time > at(answered_at) + error_ + kTolerance || time + kTolerance < at(asked_at)))
      jumped_at_ = answered_at;
    const std::uint64_t lowest = time - answered_at, highest = time - asked_at;
    const bool keeps_best = source == source_ && lowest < best_.origin_at(answered_at) &&
                            best_.origin_at(answered_at) <= highest;
    if (!keeps_best) best_ = {lowest, answered_at};
    is_known_ = true;
    source_ = source;
    origin_ = best_.origin_at(answered_at);
    error_ = highest - origin_;
  }
  // A leader of release 0.4.0 tells no time, so the nodes have no common clock.
  void note_silence() { is_known_ = false; }

  bool is_known() const { return is_known_; }
  // It is early by the time that the leader's best recent answer took to arrive.
  std::uint64_t at(std::uint64_t uptime) const { return origin_ + uptime; }
  bool has_jumped_since(std::uint64_t uptime) const { return jumped_at_ >= uptime; }

 private:
  struct Answer {
    std::uint64_t origin = 0, answered_at = 0;

    // The two clocks may drift apart by three percent.
    std::uint64_t origin_at(std::uint64_t uptime) const {
      return origin - (uptime - answered_at) / 32;
    }
  };

  Answer best_;
  std::uint64_t origin_, error_ = 0;
  std::optional<std::uint64_t> source_, jumped_at_;
  bool is_known_ = true;
};

}  // namespace coney
