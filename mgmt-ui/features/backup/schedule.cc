#include "mgmt-ui/features/backup/schedule.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <cmath>

namespace coney::management::backup {

std::int64_t Schedule::next_start(const std::optional<Run>& last, std::int64_t now) const {
  constexpr std::int64_t kShortestPause = 300'000, kRetriesPerInterval = 24;
  assert(interval > 0);
  if (!last || last->schedule_since != since) return now;
  const std::int64_t period = 1000 * interval;
  std::int64_t next = last->started - (last->started - 1000 * offset) % period + period;
  if (!last->is_complete())
    next = std::min(next, last->finished + std::max(kShortestPause, period / kRetriesPerInterval));
  return std::max(next, now);
}

Schedule read_schedule(const boost::json::value& given, Faults& faults) {
  constexpr std::int64_t kYear = 31'622'400;
  constexpr std::size_t kLongestPath = 900;
  const findings::Row row(given);
  const auto number = [&](std::string_view key, std::int64_t least, std::int64_t most,
                          std::int64_t usual) {
    const double value = row[key].exists() ? row[key].number(-1) : static_cast<double>(usual);
    if (value >= static_cast<double>(least) && value <= static_cast<double>(most) &&
        value == std::floor(value))
      return static_cast<std::int64_t>(value);
    faults.report(json_pointer(key),
                  boost::json::string(
                      fmt::format("{} must be a whole number from {} to {}", key, least, most)));
    return least;
  };
  Schedule schedule{row["directory"].text()};
  const std::string& path = schedule.directory;
  if (!path.starts_with('/') || path.size() > kLongestPath || path.contains('\0'))
    faults.report("/directory", "directory must be an absolute path of at most 900 bytes");
  schedule.interval = number("interval", 1, kYear, 86'400);
  schedule.offset = number("offset", 0, 86'399, 0);
  schedule.max_age = number("max_age", schedule.interval + 1, 2 * kYear,
                            std::max<std::int64_t>(2 * schedule.interval, 60));
  schedule.keep = number("keep", 1, 10'000, 7);
  schedule.since = number("since", 0, std::int64_t{1} << 52, 0);
  if (!given.is_object()) return schedule;
  const boost::json::object known = schedule_row(schedule);
  for (const auto& field : given.get_object()) {
    if (!known.contains(field.key()))
      faults.report(json_pointer(field.key()), "a schedule has no such field");
  }
  return schedule;
}

boost::json::object schedule_row(const Schedule& schedule) {
  return {{"directory", schedule.directory}, {"interval", schedule.interval},
          {"offset", schedule.offset},       {"keep", schedule.keep},
          {"max_age", schedule.max_age},     {"since", schedule.since}};
}

}  // namespace coney::management::backup
