#include "persistence/history/sample.h"

#include <algorithm>

#include "persistence/fields.h"

namespace coney::history {
namespace {

Points::const_iterator first_after(const Points& points, Time time) {
  return std::ranges::partition_point(
      points, [time](const Point& point) { return point.period.end <= time; });
}

// Turns an age into the time of arrival, and back.
void flip_age(Values& values, Time time) {
  if (values[kOldestAge] != 0)
    values[kOldestAge] = static_cast<std::uint64_t>(time) - values[kOldestAge];
}

}  // namespace

std::vector<Period> gaps_in(const Points& points, Period period) {
  std::vector<Period> gaps;
  for (auto at = first_after(points, period.begin);
       at != points.end() && at->period.begin < period.end; ++at) {
    if (at->period.begin > period.begin) gaps.push_back({period.begin, at->period.begin});
    period.begin = at->period.end;
  }
  if (period.begin < period.end) gaps.push_back(period);
  return gaps;
}

void fill_gaps(Points& points, const std::vector<Point>& more) {
  for (const Point& point : more) {
    for (const Period gap : gaps_in(points, point.period)) {
      points.insert(first_after(points, gap.begin), {gap, point.values});
    }
  }
}

std::string encode(Values values, Time time) {
  flip_age(values, time);
  std::uint64_t present = 0;
  for (std::size_t n = 0; n != kMeasures; ++n) present |= std::uint64_t{values[n] != 0} << n;
  std::string bytes;
  FieldWriter fields(bytes);
  fields(present);
  for (const std::uint64_t value : values) {
    if (value != 0) fields(value);
  }
  return bytes;
}

std::optional<Values> decode(std::string_view bytes, Time time) {
  encoding::Cursor cursor(bytes);
  const std::uint64_t present = cursor.varint();
  Values values{};
  for (std::size_t n = 0; n != kMeasures; ++n) {
    if ((present >> n & 1) != 0) values[n] = cursor.varint();
  }
  flip_age(values, time);
  return cursor.ok() ? std::optional(values) : std::nullopt;
}

}  // namespace coney::history
