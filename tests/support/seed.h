#pragma once
// The seed of every test that draws random numbers.

#include <cstdint>
#include <cstdlib>

namespace coney::test {

// The value of CONEY_SEED, or 1 without that variable, so a test draws the same numbers in every
// run unless it is told otherwise. `./dev test all` sets a fresh seed and prints it.
inline std::uint64_t seed_of_this_run() {
  const char* given = std::getenv("CONEY_SEED");
  return given ? std::strtoull(given, nullptr, 10) : 1;
}

}  // namespace coney::test
