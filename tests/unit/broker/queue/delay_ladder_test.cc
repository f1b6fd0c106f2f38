#include "broker/queue/core/delay_ladder.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

constexpr std::uint64_t kLadderBegin = 1'800'000'000'000;

TEST(DelayLadder, EveryDelayGoesDownAndEndsAtItsTime) {
  for (std::uint64_t delay = 1; delay < std::uint64_t{1} << 32; delay += 1 + delay / 50) {
    const Wait wait{kLadderBegin + delay, {}};
    DelayStep step = next_delay_step(wait, kLadderBegin, kLadderBegin);
    while (step.level != 0) {
      const DelayStep next = next_delay_step(wait, step.until, step.until + 3);
      ASSERT_LT(next.level, step.level) << delay;
      step = next;
    }
    ASSERT_EQ(step.until, wait.until);
  }
}

TEST(DelayLadder, WhatCameDueWhileTheBrokerWasDownGoesAtOnce) {
  EXPECT_EQ(next_delay_step({kLadderBegin + 5000, {}}, kLadderBegin, kLadderBegin + 9000).level, 0);
}

TEST(DelayLadder, AQueueThatRefusesIsTriedLessAndLessOften) {
  const auto pause = [](std::uint64_t now) {
    return next_delay_step({kLadderBegin, "full"}, now, now).until - now;
  };
  EXPECT_EQ(pause(kLadderBegin), DelayStep::kFirstRetry);
  EXPECT_EQ(pause(kLadderBegin + 5000), 4096U);
  EXPECT_EQ(pause(kLadderBegin + 86'400'000), DelayStep::kLongestRetry);
}

}  // namespace
}  // namespace coney
