#pragma once
// Times and durations on the command line. Pure, but for the local time zone.

#include <cstdint>
#include <optional>
#include <string>

#include "mgmt-ui/cli/arguments/arguments.h"

namespace coney::cli {

// Reads "90s", "15m", "8h" or "30d" as seconds.
std::optional<std::int64_t> parse_duration(std::string_view text);
// Reads an ISO 8601 duration such as "P5DT8H" as seconds. A year has 365 days, and a month 30.
std::optional<std::int64_t> parse_iso_duration(std::string_view text);
// Reads a duration before `now`, "2026-03-01", or "2026-03-01 22:15" with optional seconds. The
// time is local unless it ends in "Z". `now` and the result are milliseconds since 1970.
std::optional<std::int64_t> parse_time(std::string text, std::int64_t now);
std::string local_time(std::int64_t milliseconds);

// Returns nullopt if the option is missing or wrong.
std::optional<std::int64_t> time_option(const Arguments& arguments, std::string_view name);
// Returns the error in --since or --until.
std::optional<std::string> check_period(const Arguments& arguments);

}  // namespace coney::cli
