#pragma once
// The numbers that the stored history has of a queue, a vhost, a node or the cluster. Pure.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coney::history {

using Time = std::int64_t;  // Seconds since 1970.

// The order is part of the file format: new measures come last.
enum Measure : std::uint8_t {
  kReady,
  kUnacknowledged,
  kConsumers,
  kOldestAge,
  kPublishRate,
  kDeliverRate,
  kAckRate,
  kRedeliverRate,
  kDeadLetterRate,
  kUnavailableQueues,
  kMemoryUsed,
  kMemoryLimit,
  kDiskFree,
  kDiskLimit,
  kMemoryAlarm,
  kDiskAlarm,
  kConnections,
  kMeasures,
};

// A coarse sample keeps the worst value of its period, so that a short incident stays visible.
enum class Summary : std::uint8_t { kHighest, kLowest, kMeanRate };
inline constexpr std::uint64_t kRateScale = 1000;  // Rates are per this many seconds.

struct MeasureInfo {
  std::string_view name;
  Summary summary = Summary::kHighest;
};
inline constexpr std::array<MeasureInfo, kMeasures> kMeasureInfo{{
    {"messages_ready"},
    {"messages_unacknowledged"},
    {"consumers", Summary::kLowest},
    {"oldest_ready_age"},
    {"publish_rate", Summary::kMeanRate},
    {"deliver_rate", Summary::kMeanRate},
    {"ack_rate", Summary::kMeanRate},
    {"redeliver_rate", Summary::kMeanRate},
    {"dead_letter_rate", Summary::kMeanRate},
    {"unavailable_queues"},
    {"mem_used"},
    {"mem_limit", Summary::kLowest},
    {"disk_free", Summary::kLowest},
    {"disk_free_limit"},
    {"mem_alarm"},
    {"disk_free_alarm"},
    {"connections"},
}};

using Values = std::array<std::uint64_t, kMeasures>;

struct Period {
  Time begin = 0, end = 0;

  Time length() const { return end - begin; }
  bool operator==(const Period&) const = default;
};

struct Point {
  Period period;
  Values values{};

  bool operator==(const Point&) const = default;
};
// Ascending, and without overlaps. Nothing is known of the time between two periods.
using Points = std::vector<Point>;

// The parts of `period` that the points do not cover.
std::vector<Period> gaps_in(const Points& points, Period period);
// Adds those parts of `more` that the points do not cover. `more` may have any order.
void fill_gaps(Points& points, const std::vector<Point>& more);

// An age is stored relative to `time`, so the bytes of an idle queue stay the same.
std::string encode(Values values, Time time);
// Returns nullopt if the bytes are malformed or empty.
std::optional<Values> decode(std::string_view bytes, Time time);

}  // namespace coney::history
