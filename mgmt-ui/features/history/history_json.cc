#include "mgmt-ui/features/history/history_json.h"

#include <boost/json.hpp>
#include <cmath>

namespace coney::management {

namespace json = boost::json;

namespace {

std::pair<std::size_t, std::size_t> measures_of(SeriesKind kind) {
  if (kind == SeriesKind::kNode) return {history::kMemoryUsed, history::kMeasures};
  return {0, kind == SeriesKind::kQueue ? history::kUnavailableQueues : history::kMemoryUsed};
}

bool is_rate(std::size_t measure) {
  return history::kMeasureInfo.at(measure).summary == history::Summary::kMeanRate;
}

std::int64_t scaled(const json::value& value, double factor) {
  return value.is_number() ? std::llround(std::clamp(value.to_number<double>() * factor, 0.0, 1e15))
                           : 0;
}

}  // namespace

json::object history_to_json(SeriesKind kind, const history::Points& points) {
  const auto [first, end] = measures_of(kind);
  json::array columns{"from", "to"}, rows;
  for (std::size_t n = first; n != end; ++n) columns.emplace_back(history::kMeasureInfo.at(n).name);
  for (const auto& [period, values] : points) {
    json::array row{period.begin * 1000, period.end * 1000};
    for (std::size_t n = first; n != end; ++n) {
      is_rate(n) && values[n] != 0
          ? row.emplace_back(static_cast<double>(values[n]) / history::kRateScale)
          : row.emplace_back(values[n]);
    }
    // Nobody knows the age of a message from before a restart.
    if (first == 0 && values[history::kReady] != 0 && values[history::kOldestAge] == 0)
      row[2 + history::kOldestAge] = nullptr;
    rows.push_back(std::move(row));
  }
  return {{"columns", std::move(columns)}, {"points", std::move(rows)}};
}

std::vector<history::Point> history_from_json(SeriesKind kind, const json::value& answer) {
  const auto [first, end] = measures_of(kind);
  const json::value* rows =
      answer.is_object() ? answer.get_object().if_contains("points") : nullptr;
  if (!rows || !rows->is_array()) return {};
  std::vector<history::Point> points;
  for (const json::value& each : rows->get_array()) {
    const json::array* row = each.if_array();
    if (!row || row->size() < 2 + end - first) continue;
    history::Point point{{scaled(row->at(0), 0.001), scaled(row->at(1), 0.001)}};
    for (std::size_t n = first; n != end; ++n) {
      point.values[n] = static_cast<std::uint64_t>(
          scaled(row->at(2 + n - first), is_rate(n) ? history::kRateScale : 1));
    }
    if (point.period.length() > 0) points.push_back(point);
  }
  return points;
}

history::Points merge_histories(SeriesKind kind, std::vector<history::Point> all) {
  const auto zeros = std::stable_partition(all.begin(), all.end(), [](const history::Point& point) {
    return point.values != history::Values{};
  });
  // A node that was cut off has sums that lack the other nodes' queues.
  std::ranges::stable_sort(all.begin(), zeros, {}, [](const history::Point& point) {
    return point.values[history::kUnavailableQueues];
  });
  if (kind == SeriesKind::kNode) all.erase(zeros, all.end());
  history::Points points;
  history::fill_gaps(points, all);
  return points;
}

}  // namespace coney::management
