#include "broker/base/steady_time.h"

#include <chrono>

namespace coney {
namespace {

template <typename Clock>
std::chrono::milliseconds now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now().time_since_epoch());
}

}  // namespace

std::uint64_t steady_time() {
  using std::chrono::steady_clock, std::chrono::system_clock;
  static const std::chrono::milliseconds kAhead = now<system_clock>() - now<steady_clock>();
  return static_cast<std::uint64_t>((now<steady_clock>() + kAhead).count());
}

}  // namespace coney
