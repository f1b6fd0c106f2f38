#pragma once
// When the messages of a lane arrived, in little memory: one mark per tick (QueueHost::ticks())
// with arrivals. Once there are many, neighbours become one mark that knows the first and the last
// tick of its messages: these are never further apart than a small part of their age. Positions
// ascend with time. Pure.

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>
#include <vector>

#include "persistence/stored_ids.h"

namespace coney {

class ArrivalTimes {
 public:
  using Tick = std::uint32_t;
  // A mark spans at most this part of the age of its messages.
  static constexpr Tick kPrecision = 64;

  // The message came in one of these ticks, or in one between them.
  struct Span {
    Tick first = 0, last = 0;
    bool operator==(const Span&) const = default;
  };

  bool has(Tick tick) const { return tick == last_; }
  // What stands at `position` came in this tick, and everything before it earlier; nothing in front
  // of `oldest` is left. REQUIRES: none of them goes back.
  void note(QueuePosition position, Tick tick, QueuePosition oldest) {
    assert(marks_.empty() || (marks_.back().first <= position && last_ <= tick));
    if (marks_.size() == marks_.capacity() && marks_.size() >= kFew) make_room(tick);
    marks_.push_back({position, {tick, tick}});
    last_ = tick;
    marks_.erase(marks_.begin(), std::prev(mark_behind(std::max(oldest, marks_.front().first))));
  }
  // nullopt: it was there before the first mark.
  std::optional<Span> of(QueuePosition position) const {
    const auto behind = mark_behind(position);
    if (behind == marks_.begin()) return std::nullopt;
    return std::prev(behind)->span;
  }
  std::size_t size() const { return marks_.size(); }

 private:
  static constexpr std::size_t kFew = 64;

  struct Mark {
    QueuePosition first = 0;  // and those behind it, up to the next mark
    Span span;
  };
  using Marks = std::vector<Mark>;

  Marks::const_iterator mark_behind(QueuePosition position) const {
    return std::upper_bound(marks_.begin(), marks_.end(), position,
                            [](QueuePosition at, const Mark& mark) { return at < mark.first; });
  }

  // Each time at least a quarter of them goes or the memory doubles, so that a mark costs little.
  void make_room(Tick now) {
    std::size_t last = 0;
    for (std::size_t at = 1; at != marks_.size(); ++at) {
      Span& span = marks_[last].span;
      const Span next = marks_[at].span;
      if (next.last - span.first <= (now - next.last) / kPrecision) {
        span.last = next.last;
      } else {
        marks_[++last] = marks_[at];
      }
    }
    marks_.resize(last + 1);
    if (marks_.size() > marks_.capacity() / 4 * 3) marks_.reserve(2 * marks_.capacity());
  }

  Marks marks_;  // ascending
  Tick last_ = UINT32_MAX;
};

}  // namespace coney
