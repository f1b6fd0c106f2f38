#pragma once
// Where a consumer of a stream begins, and which messages it wants: the x-stream-* arguments of
// basic.consume.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coney {

// For a first or a copied offset. The highest byte of a position is its level.
inline constexpr std::uint64_t kHighestGivenOffset = std::uint64_t{1} << 55;

struct StreamStart {
  enum class Kind : std::uint8_t {
    kFirst,   // the oldest message that there is
    kLast,    // the newest one, else what comes next
    kNext,    // what is published from now on
    kOffset,  // `value`, or the first one behind it
    kTime,    // the first one that came at `value` (ms since 1970) or later
  };
  Kind kind = Kind::kNext;
  std::uint64_t value = 0;

  bool operator==(const StreamStart&) const = default;
};

// Messages are told apart by their header x-stream-filter-value, a long string.
struct StreamFilter {
  // The value of messages that were copied from a broker which does not tell their true values.
  static constexpr std::string_view kUnknownValue = "amq.unknown";

  std::vector<std::string> values;  // empty: everything is wanted
  bool match_unfiltered = false;    // messages without a value are wanted as well

  bool active() const { return !values.empty(); }
  bool wants(std::optional<std::string_view> value) const {
    if (!value) return match_unfiltered;
    if (*value == kUnknownValue) return true;
    for (const std::string& each : values) {
      if (each == *value) return true;
    }
    return false;
  }
  bool operator==(const StreamFilter&) const = default;
};

// A consumer with link credit that is sent nothing, because it asks for its messages; see
// stream_call.h. It subscribes to be counted, to be cancelled, and to take turns in its group.
struct StreamReader {
  std::string group{};  // Only one member of a group is active. Empty: there is no group.
  std::optional<std::uint32_t> partition{};  // The stream's index in the group's super stream.
  std::uint64_t joined_at = 0;  // Milliseconds since 1970. Orders the members under any leader.
};

struct StreamReading {
  StreamStart start;
  StreamFilter filter;
  std::string expression{};  // For MessageFilter::make(); only with link credit. May be empty.
  std::optional<StreamReader> reader{};
};

}  // namespace coney
