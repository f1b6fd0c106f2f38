#pragma once
// For how long something has been so must not depend on a clock that an administrator or NTP sets.

#include <cstdint>

namespace coney {

// Milliseconds since 1970 as the clock had them when the process began, and what has passed since.
// Any thread.
std::uint64_t steady_time();

}  // namespace coney
