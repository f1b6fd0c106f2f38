#include "mgmt-ui/features/messages/search/search_pace.h"

#include <algorithm>

namespace coney::management {

std::chrono::milliseconds SearchPace::charge(const BrowseOutcome& slice, Clock::time_point now) {
  constexpr std::uint64_t kSlicesPerSecond = 2000, kMessagesPerSecond = 200'000;
  constexpr std::uint64_t kBytesPerSecond = std::uint64_t{32} << 20;
  constexpr int kRestPerWork = 9;
  constexpr std::chrono::seconds kLongestPause(10);  // A request has to be answered in time.
  const auto time_for = [](std::uint64_t amount, std::uint64_t per_second) -> Clock::duration {
    return std::chrono::microseconds(amount * 1'000'000 / per_second);
  };
  const Clock::duration price =
      std::max({time_for(1, kSlicesPerSecond), time_for(slice.scanned, kMessagesPerSecond),
                time_for(slice.fetched_bytes, kBytesPerSecond), slice.busy * kRestPerWork});
  paid_until_ = std::min(std::max(paid_until_, now) + price, now + kLongestPause);
  return std::chrono::floor<std::chrono::milliseconds>(paid_until_ - now);
}

}  // namespace coney::management
