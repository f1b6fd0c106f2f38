#pragma once
// What a run prints, and how it fails. Used by simulated threads.

#include <fmt/core.h>

#include <string>
#include <string_view>

#include "tests/sim/system/system.h"

namespace coney::sim::cluster {

using os::Time;
using namespace std::chrono_literals;

enum class Verbosity : std::uint8_t { kSilent, kSteps, kLogs, kMessages };
inline Verbosity verbosity = Verbosity::kSilent;

inline Time now() {
  return os::scheduler().now();
}
inline void sleep(Time duration) {
  os::scheduler().sleep(duration);
}
inline double seconds(Time time) {
  return std::chrono::duration<double>(time).count();
}

// Prints the time, the name of the running thread, and the text.
void print_line(std::string_view text);

template <typename... Arguments>
void trace(Verbosity level, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  if (verbosity >= level) print_line(fmt::format(format, std::forward<Arguments>(arguments)...));
}

template <typename... Arguments>
void note(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  trace<Arguments...>(Verbosity::kSteps, format, std::forward<Arguments>(arguments)...);
}

// Ends the run. The guarantees are numbered in tests/sim/README.md.
template <typename... Arguments>
[[noreturn]] void violate(int guarantee, fmt::format_string<Arguments...> format,
                          Arguments&&... arguments) {
  const std::string text = fmt::format("guarantee {}: ", guarantee) +
                           fmt::format(format, std::forward<Arguments>(arguments)...);
  note("{}", text);
  os::scheduler().stop(text);
}

// Waits until the condition holds. Returns false if it does not within the time.
template <typename Condition>
bool becomes_true(Time patience, const Condition& condition, Time interval = 100ms) {
  for (const Time deadline = now() + patience; !condition(); sleep(interval)) {
    if (now() >= deadline) return false;
  }
  return true;
}

template <typename Range>
decltype(auto) pick(Dice& dice, Range&& range) {
  return range[dice.below(std::size(range))];
}
template <typename Value>
Value pick(Dice& dice, std::initializer_list<Value> values) {
  return values.begin()[dice.below(values.size())];
}

}  // namespace coney::sim::cluster
