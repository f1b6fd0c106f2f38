#pragma once
// The samples of all series for one period, and how short periods add up to a longer one. Pure.

#include <unordered_map>

#include "persistence/history/sample.h"

namespace coney::history {

using SeriesId = std::int64_t;

// A series that a frame leaves out has only zeros, so empty and deleted queues cost nothing.
struct Frame {
  Period period;
  // Without values, the series is unknown, as a queue is while its node is down.
  std::vector<std::pair<SeriesId, std::optional<Values>>> samples{};
};

class FrameSummary {
 public:
  bool is_empty() const { return period_.length() == 0; }
  Period period() const { return period_; }
  // REQUIRES: the summary is empty, or the frame begins where the summary ends.
  void add(const Frame& frame);
  // Leaves the summary empty.
  Frame take();

 private:
  struct Series {
    Values values{};  // Rates are multiplied by their seconds.
    Time known = 0, unknown = 0;
  };

  Period period_;
  std::unordered_map<SeriesId, Series> series_;
};

}  // namespace coney::history
