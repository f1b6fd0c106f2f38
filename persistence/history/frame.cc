#include "persistence/history/frame.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney::history {

void FrameSummary::add(const Frame& frame) {
  const Time seconds = frame.period.length();
  assert(seconds > 0 && (is_empty() || frame.period.begin == period_.end));
  period_ = {is_empty() ? frame.period.begin : period_.begin, frame.period.end};
  for (const auto& [id, values] : frame.samples) {
    Series& series = series_[id];
    for (std::size_t n = 0; values && n != kMeasures; ++n) {
      std::uint64_t& sum = series.values[n];
      const std::uint64_t value = (*values)[n];
      switch (kMeasureInfo[n].summary) {
        case Summary::kHighest:
          sum = std::max(sum, value);
          break;
        case Summary::kLowest:
          sum = series.known == 0 ? value : std::min(sum, value);
          break;
        case Summary::kMeanRate:
          sum += value * static_cast<std::uint64_t>(seconds);
          break;
      }
    }
    (values ? series.known : series.unknown) += seconds;
  }
}

Frame FrameSummary::take() {
  Frame frame{std::exchange(period_, {})};
  for (auto& [id, series] : std::exchange(series_, {})) {
    const Time seconds = frame.period.length() - series.unknown;
    if (seconds <= 0) {
      frame.samples.emplace_back(id, std::nullopt);
      continue;
    }
    if (series.known < seconds) series.values[kConsumers] = 0;  // Some frame has left it out.
    for (std::size_t n = 0; n != kMeasures; ++n) {
      if (kMeasureInfo[n].summary == Summary::kMeanRate)
        series.values[n] /= static_cast<std::uint64_t>(seconds);
    }
    frame.samples.emplace_back(id, series.values);
  }
  return frame;
}

}  // namespace coney::history
