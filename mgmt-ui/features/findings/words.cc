#include "mgmt-ui/features/findings/words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace coney::management::findings {

std::string count(double value) {
  return fmt::format(
      "{}",
      fmt::group_digits(static_cast<std::uint64_t>(std::clamp(std::round(value), 0.0, 1e18))));
}

std::string plural(double amount, std::string_view noun) {
  return fmt::format("{} {}{}", count(amount), noun, amount == 1 ? "" : "s");
}

std::string amount_is(double amount, std::string_view noun) {
  return plural(amount, noun) + (amount == 1 ? " is" : " are");
}

std::string rate(double value) {
  return value < 10 ? fmt::format("{:.1f}/s", value) : count(value) + "/s";
}

std::string bytes(double value) {
  constexpr std::array kUnits{"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 != kUnits.size(); ++unit) value /= 1024;
  return fmt::format("{:.{}f} {}", value, unit == 0 || value >= 100 ? 0 : 1, kUnits.at(unit));
}

std::string duration(double milliseconds) {
  constexpr std::array<std::pair<std::int64_t, char>, 4> kUnits{
      {{86'400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}}};
  const auto seconds = static_cast<std::int64_t>(std::clamp(milliseconds / 1000, 0.0, 1e15));
  for (std::size_t n = 0; n + 1 != kUnits.size(); ++n) {
    const auto [size, letter] = kUnits.at(n);
    if (seconds < size) continue;
    const std::int64_t rest = seconds % size / kUnits.at(n + 1).first;
    return fmt::format("{}{}", seconds / size, letter) +
           (rest == 0 ? "" : fmt::format(" {}{}", rest, kUnits.at(n + 1).second));
  }
  return fmt::format("{}s", seconds);
}

std::string joined(std::vector<std::string> parts, std::string_view separator) {
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, separator));
}

}  // namespace coney::management::findings
