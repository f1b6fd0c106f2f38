#include "mgmt-ui/features/alerts/posted.h"

#include <algorithm>
#include <charconv>
#include <ctime>

namespace coney::management::alerts {

Posted posted_with(unsigned status, const std::string& retry_after, std::int64_t now) {
  if (status / 100 == 2) return {};
  constexpr std::int64_t kLongestWait = 3600;
  std::int64_t seconds = 0;
  if (std::tm date{}; strptime(retry_after.c_str(), "%a, %d %b %Y %T GMT", &date)) {
    seconds = timegm(&date) - now;
  } else {
    std::from_chars(retry_after.data(), retry_after.data() + retry_after.size(), seconds);
  }
  return {.error = "the server has answered with status " + std::to_string(status),
          .is_refused = status == 400 || status == 409 || status == 413 || status == 422,
          .retry_after = 1000 * static_cast<std::uint64_t>(
                                    std::clamp<std::int64_t>(seconds, 0, kLongestWait))};
}

}  // namespace coney::management::alerts
