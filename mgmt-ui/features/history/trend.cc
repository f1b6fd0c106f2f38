#include "mgmt-ui/features/history/trend.h"

#include <algorithm>
#include <boost/math/statistics/linear_regression.hpp>

namespace coney::management {
namespace {

std::optional<std::uint64_t> ready_at(const history::Points& points, history::Time time) {
  const auto after = std::ranges::partition_point(
      points, [time](const history::Point& point) { return point.period.end <= time; });
  if (after == points.begin()) return std::nullopt;
  return std::prev(after)->values[history::kReady];
}

// One fifth of the period may be flat, as during a restart.
std::uint64_t growth_within(const history::Points& points, history::Period period) {
  constexpr int kParts = 5;
  const auto first = ready_at(points, period.begin);
  if (!first) return 0;
  std::uint64_t last = *first;
  int rises = 0;
  for (int part = 1; part <= kParts; ++part) {
    const std::uint64_t next = *ready_at(points, period.begin + period.length() * part / kParts);
    if (next < last) return 0;
    rises += next > last ? 1 : 0;
    last = next;
  }
  return rises >= kParts - 1 ? last - *first : 0;
}

}  // namespace

Trend queue_trend(const history::Points& points, history::Time now) {
  constexpr std::uint64_t kLeastGrowth = 50;
  for (const history::Time seconds : {3600, 1800, 600, 300}) {
    const std::uint64_t growth = growth_within(points, {now - seconds, now});
    if (growth >= kLeastGrowth) return {growth, seconds};
  }
  return {};
}

Trend disk_trend(history::Points points, history::Time seconds) {
  constexpr double kLeastFit = 0.8, kLeastLoss = 0.01;
  std::erase_if(points,
                [](const history::Point& point) { return point.values[history::kDiskFree] == 0; });
  const history::Time span =
      points.size() < 3 ? 0 : points.back().period.end - points.front().period.begin;
  if (span == 0 || span < seconds / 2) return {};
  std::vector<double> times, free;
  for (const history::Point& point : points) {
    times.push_back(static_cast<double>(point.period.end - points.front().period.begin));
    free.push_back(static_cast<double>(point.values[history::kDiskFree]));
  }
  const auto [start, slope, fit] =
      boost::math::statistics::simple_ordinary_least_squares_with_R_squared(times, free);
  const double loss = -slope * static_cast<double>(span);
  if (fit < kLeastFit || loss < kLeastLoss * free.back()) return {};
  return {static_cast<std::uint64_t>(loss), span};
}

}  // namespace coney::management
