#pragma once
// What the stored history says about the direction of a queue or a disk. Pure.

#include "persistence/history/sample.h"

namespace coney::management {

struct Trend {
  // A queue has grown by this many messages, or a disk has lost this many bytes, at a fairly even
  // pace for so many seconds. Both are 0 if there is no trend.
  std::uint64_t change = 0;
  history::Time seconds = 0;
  bool had_consumers = false;  // Within the last day.
};

// Finds the longest period of five minutes to an hour, up to `now`, in which the queue has grown.
Trend queue_trend(const history::Points& points, history::Time now);
// `seconds` is the period that was asked for; the points have to cover half of it.
Trend disk_trend(history::Points points, history::Time seconds);

}  // namespace coney::management
