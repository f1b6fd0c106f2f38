#include "broker/queue/core/arrival_times.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace coney {
namespace {

using Span = ArrivalTimes::Span;

TEST(ArrivalTimes, MessagesHaveTheTickOfTheMarkInFrontOfThem) {
  ArrivalTimes times;
  EXPECT_EQ(times.of(0), std::nullopt);
  times.note(10, 3, 10);
  times.note(25, 4, 10);
  EXPECT_TRUE(times.has(4));
  EXPECT_EQ(times.of(9), std::nullopt) << "was there before";
  EXPECT_EQ(times.of(10), (Span{3, 3}));
  EXPECT_EQ(times.of(24), (Span{3, 3}));
  EXPECT_EQ(times.of(1000), (Span{4, 4}));
}

// Steadily or in bursts, a message is never taken to be much older or younger than it is.
TEST(ArrivalTimes, ErrorIsASmallPartOfTheAgeAndMemoryStaysBounded) {
  constexpr std::uint32_t kTicks = 400'000;  // more than a day
  for (std::uint32_t pause : {1u, 7u, 1000u}) {
    ArrivalTimes times;
    std::uint32_t now = 0;
    for (std::uint64_t place = 0; now < kTicks; ++place, now += place % 3 == 0 ? pause : 1) {
      times.note(place * 10, now, 0);
    }
    EXPECT_LE(times.size(), 2000u);
    std::uint32_t tick = 0;
    for (std::uint64_t place = 0; tick < kTicks; ++place, tick += place % 3 == 0 ? pause : 1) {
      const auto found = times.of(place * 10 + 9);
      ASSERT_TRUE(found);
      ASSERT_LE(found->first, tick);
      ASSERT_GE(found->last, tick);
      ASSERT_LE(found->last - found->first, (now - tick) / ArrivalTimes::kPrecision);
    }
  }
}

TEST(ArrivalTimes, NothingIsKeptOfWhatHasLeft) {
  ArrivalTimes times;
  constexpr std::uint32_t kDelay = 160;  // of a queue that keeps up
  for (std::uint32_t tick = 0; tick != 100'000; ++tick) {
    const std::uint32_t oldest = tick - std::min(tick, kDelay);
    times.note(tick, tick, oldest);
    const auto found = times.of(oldest);
    ASSERT_LE(found->first, oldest);
    ASSERT_LE(found->last - found->first, kDelay / ArrivalTimes::kPrecision);
  }
  EXPECT_LE(times.size(), kDelay + 1);
  times.note(100'000, 100'000, 100'000);
  EXPECT_EQ(times.size(), 1u);
}

}  // namespace
}  // namespace coney
