#pragma once
// What a backend's server has answered, and how fast. Plain values.

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/config/login_config.h"

namespace coney {

struct BackendHealth {
  static constexpr std::array kBucketSeconds = {0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10.0};

  BackendKind backend = BackendKind::kInternal;
  std::array<std::uint64_t, 3> outcomes{};  // By Verdict::Outcome. Cached answers do not count.
  std::uint64_t cache_hits = 0;
  std::uint64_t waiting = 0;  // Requests that wait for a thread.
  // Of the requests to the server, including their wait. A bucket counts those within its bound.
  std::array<std::uint64_t, kBucketSeconds.size()> buckets{};
  std::uint64_t requests = 0;
  double seconds = 0;
  // Is set from a failure until the server next answers.
  std::optional<std::chrono::system_clock::time_point> failing_since{};
  std::chrono::system_clock::time_point failed_at{};
  std::string last_error{};
};

}  // namespace coney
