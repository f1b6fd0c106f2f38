#include "mgmt-ui/cli/arguments/times.h"

#include <fmt/chrono.h>

#include <array>
#include <ctime>

namespace coney::cli {

std::optional<std::int64_t> parse_duration(std::string_view text) {
  constexpr std::array<std::int64_t, 4> kSeconds{1, 60, 3600, 86'400};
  const std::size_t unit = text.empty() ? text.npos : std::string_view("smhd").find(text.back());
  const auto number =
      unit == text.npos ? std::nullopt : to_integer(text.substr(0, text.size() - 1));
  if (!number || *number <= 0 || *number > INT32_MAX) return std::nullopt;
  return *number * kSeconds.at(unit);
}

std::optional<std::int64_t> parse_iso_duration(std::string_view text) {
  constexpr std::int64_t kDay = 86'400, kLargestCount = 1'000'000'000;
  constexpr std::array<std::pair<char, std::int64_t>, 7> kParts{{{'Y', 365 * kDay},
                                                                 {'M', 30 * kDay},
                                                                 {'D', kDay},
                                                                 {'T', 0},
                                                                 {'H', 3600},
                                                                 {'M', 60},
                                                                 {'S', 1}}};
  if (!text.starts_with('P') || text.ends_with('P') || text.ends_with('T')) return std::nullopt;
  text.remove_prefix(1);
  std::int64_t seconds = 0;
  for (const auto& [letter, unit] : kParts) {
    const std::size_t end = text.find_first_not_of("0123456789");
    const bool is_next = end != std::string_view::npos && text[end] == letter;
    if (!is_next && letter == 'T') break;
    if (!is_next) continue;
    if ((letter == 'T') != (end == 0)) return std::nullopt;
    const std::int64_t count = end == 0 ? 0 : to_integer(text.substr(0, end)).value_or(INT64_MAX);
    if (count > kLargestCount) return std::nullopt;
    seconds += count * unit;
    text.remove_prefix(end + 1);
  }
  return text.empty() ? std::optional(seconds) : std::nullopt;
}

std::optional<std::int64_t> parse_time(std::string text, std::int64_t now) {
  if (const auto seconds = parse_duration(text))
    return std::max<std::int64_t>(0, now - 1000 * *seconds);
  const bool is_utc = text.ends_with('Z');
  if (is_utc) text.pop_back();
  std::ranges::replace(text, 'T', ' ');
  for (const char* format : {"%F", "%F %R", "%F %T"}) {
    std::tm parts{};
    parts.tm_isdst = -1;
    if (::strptime(text.c_str(), format, &parts) != text.c_str() + text.size()) continue;
    const int day = parts.tm_mday;
    const std::time_t time = is_utc ? ::timegm(&parts) : std::mktime(&parts);
    if (time >= 0 && parts.tm_mday == day) return 1000 * time;
  }
  return std::nullopt;
}

std::string local_time(std::int64_t milliseconds) {
  return fmt::format("{:%F %T}", fmt::localtime(static_cast<std::time_t>(milliseconds / 1000)));
}

std::optional<std::int64_t> time_option(const Arguments& arguments, std::string_view name) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return parse_time(arguments.text_or(name, ""), now / std::chrono::milliseconds(1));
}

std::optional<std::string> check_period(const Arguments& arguments) {
  for (const char* name : {"since", "until"}) {
    if (arguments.has(name) && !time_option(arguments, name))
      return fmt::format("--{} must look like 8h, 30d or \"2026-03-01 22:15\"", name);
  }
  return std::nullopt;
}

}  // namespace coney::cli
