#pragma once
// What a target has answered to one request. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace coney::management::alerts {

struct Posted {
  // Is empty if the target has answered with 2xx. It has no secret, and nothing of the body.
  std::string error{};
  bool is_refused = false;  // The target objects to what was sent, and may accept other alerts.
  std::uint64_t retry_after = 0;  // In milliseconds, and an hour at most.
};

// `retry_after` is that header, with seconds or a date. `now` is in seconds since 1970.
Posted posted_with(unsigned status, const std::string& retry_after, std::int64_t now);

}  // namespace coney::management::alerts
