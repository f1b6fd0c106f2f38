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
  // The bounds of one leader's clock at one moment.
  struct Reading {
    std::uint16_t clock = 0;  // It tells the leaders' clocks apart.
    std::uint64_t earliest = 0, latest = 0;

    bool shares_clock(std::uint64_t stamp) const {
      return static_cast<std::uint16_t>(stamp) == clock;
    }
    // The stamp is of the same clock, and of an earlier or nearly the same time.
    bool follows(std::uint64_t stamp) const { return shares_clock(stamp) && !may_precede(stamp); }
    // The stamp may show a later time, by any leader's clock.
    bool may_precede(std::uint64_t stamp) const { return stamp >> 16 > earliest + kTolerance; }
    // The stamp shows a later time, by any leader's clock.
    bool precedes(std::uint64_t stamp) const { return stamp >> 16 > latest; }
  };

  // Until a leader answers, and so on a single node, the clock shows `origin` at uptime 0.
  explicit LeadersClock(std::uint64_t origin) : lowest_origin_(origin), highest_origin_(origin) {}

  // The leader has read `time` between these two uptimes of this node. As long as `source` stays
  // the same, any difference from the bounds is drift, and a slow answer does not widen them.
  void note(std::uint64_t source, std::uint64_t time, std::uint64_t asked_at,
            std::uint64_t answered_at) {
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
    asked_at_ = asked_at;
    answered_at_ = answered_at;
    told_time_ = time;
  }
  // A leader of release 0.4.0 tells no time, so the nodes have no common clock.
  void note_silence() { is_known_ = false; }

  bool is_known() const { return is_known_; }
  std::uint64_t earliest_at(std::uint64_t uptime) const { return lowest_origin_ + uptime; }
  std::uint64_t latest_at(std::uint64_t uptime) const { return highest_origin_ + uptime; }
  bool has_jumped_since(std::uint64_t uptime) const { return jumped_at_ >= uptime; }
  std::optional<std::uint64_t> source() const { return source_; }
  // The bounds are wider the further that uptime is from the last answer. After it they grow only
  // by the usual drift, because a node that was idle for an hour could otherwise order nothing.
  Reading read(std::uint64_t uptime) const {
    const std::uint64_t drift = uptime < answered_at_ ? (answered_at_ - uptime) / kPerDrift
                                                      : (uptime - answered_at_) / kPerUsualDrift;
    return {static_cast<std::uint16_t>(source_.value_or(0)), earliest_at(uptime) - drift,
            latest_at(uptime) + drift};
  }

  // The stamps of one clock have the order of their times. Up to the last `asked_at` of note(), a
  // stamp is no later than the time that the leader has told, even if the answer has taken long.
  std::uint64_t stamp(std::uint64_t uptime) const {
    const std::uint64_t drift = (std::max(asked_at_, uptime) - uptime) / kPerDrift;
    return (latest_at(uptime) + drift) << 16 | read(uptime).clock;
  }
  // The stamp of the next millisecond, or the same stamp if the leader has not told that time yet.
  std::uint64_t next_stamp(std::uint64_t stamp) const {
    return stamp >> 16 < told_time_ ? stamp + (1 << 16) : stamp;
  }

 private:
  static constexpr std::uint64_t kTolerance = 48;
  static constexpr std::uint64_t kPerDrift = 32;  // Two clocks may drift apart by three percent.
  static constexpr std::uint64_t kPerUsualDrift = 8192;  // Two quartz clocks stay within 120 ppm.

  std::uint64_t lowest_origin_, highest_origin_;
  std::uint64_t asked_at_ = 0, answered_at_ = 0, told_time_ = 0;  // Of the last answer.
  std::optional<std::uint64_t> source_, jumped_at_;
  bool is_known_ = true;
};

}  // namespace coney
