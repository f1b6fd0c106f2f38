#pragma once
// How messages with any delays wait in lanes that are first in, first out, and so on disk. All
// messages stay in a lane equally long, and in the next higher one twice as long. A message goes to
// the highest lane that does not keep it beyond its time, and from there on down. Equal delays take
// the same steps, which keeps their order. Times are milliseconds. Pure.

#include <algorithm>
#include <bit>
#include <cstdint>

#include "broker/ids.h"
#include "broker/message/waiting_message.h"

namespace coney {

struct DelayStep {
  // Shorter rests share a lane, where one may wait that long behind another.
  static constexpr std::uint64_t kShortest = 16;
  // A message that leaves a lane no later than this counts as punctual.
  static constexpr std::uint64_t kSlack = 20;
  // Until a queue that has not taken a message is tried again.
  static constexpr std::uint64_t kFirstRetry = 256, kLongestRetry = 32'768;

  QueueLevel level = 0;  // 0: the message is due
  std::uint64_t until = 0;
};

// `since`: when the message came, or its last step was to end.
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
