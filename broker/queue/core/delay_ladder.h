#pragma once
// Lets messages with arbitrary delays wait in FIFO lanes, which can be paged to disk. All messages
// stay equally long in a lane, and twice as long in the next higher lane. A message enters the
// highest lane that does not keep it beyond its due time, and moves down from there. Equal delays
// take the same steps, which keeps their order. Times are milliseconds. Pure.

#include <algorithm>
#include <bit>
#include <cstdint>

#include "broker/base/ids.h"
#include "broker/model/message/waiting_message.h"

namespace coney {

struct DelayStep {
  // Shorter remaining delays share a lane, where a message may wait this long behind another.
  static constexpr std::uint64_t kShortest = 16;
  // A message that leaves a lane at most this late counts as punctual.
  static constexpr std::uint64_t kSlack = 20;
  // The range of delays before a target queue that has refused a message is tried again.
  static constexpr std::uint64_t kFirstRetry = 256, kLongestRetry = 32'768;

  QueueLevel level = 0;  // 0: the message is due
  std::uint64_t until = 0;
};

// The longest time for which a message stays in this lane.
inline std::uint64_t longest_delay_step(QueueLevel level) {
  return DelayStep::kShortest << (std::max<int>(level, 2) - 2);
}

// `since` is the time at which the message arrived, or at which its last step was due to end.
inline DelayStep next_delay_step(const Wait& wait, std::uint64_t since, std::uint64_t now) {
  const std::uint64_t begin = std::clamp(since, now - std::min(now, DelayStep::kSlack), now);
  std::uint64_t rest = wait.until - std::min(wait.until, begin);
  if (wait.queue)
    rest = std::clamp(now - std::min(now, wait.until), DelayStep::kFirstRetry,
                      DelayStep::kLongestRetry);
  if (rest == 0) return {0, begin};
  if (rest < DelayStep::kShortest) return {1, wait.until};
  return {static_cast<QueueLevel>(1 + std::bit_width(rest / DelayStep::kShortest)),
          begin + std::bit_floor(rest)};
}

}  // namespace coney
