#include "broker/protocols/mqtt/state/leaders_clock.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(LeadersClock, SlowAnswerIsNoJump) {
  LeadersClock clock(0);
  clock.note(1, 50'100, 100, 101);
  clock.note(2, 50'200, 200, 3000);
  EXPECT_EQ(clock.earliest_at(3000), 50'200U);
  clock.note(3, 54'000, 4000, 4000);
  EXPECT_EQ(clock.earliest_at(5000), 55'000U);
  EXPECT_FALSE(clock.has_jumped_since(0));
}

TEST(LeadersClock, SlowAnswerOfTheSameLeaderHardlyMovesTheEstimate) {
  LeadersClock clock(0);
  clock.note(1, 50'100, 100, 101);
  clock.note(1, 50'201, 200, 1200);
  EXPECT_LE(clock.earliest_at(1200), 51'200U);
  EXPECT_GE(clock.earliest_at(1200), 51'150U);
}

TEST(LeadersClock, SlowAnswerAndSlowRequestEachGiveOneCloseBound) {
  LeadersClock clock(0);
  clock.note(1, 50'101, 100, 900);
  EXPECT_EQ(clock.latest_at(1000), 51'001U);
  clock.note(1, 51'199, 900, 1200);
  EXPECT_EQ(clock.earliest_at(1200), 51'199U);
  EXPECT_LE(clock.latest_at(1200), 51'215U);
}

TEST(LeadersClock, BoundsHoldADriftingClockAlsoWithManyAnswers) {
  for (const std::uint64_t percent : {98, 102}) {
    const auto leaders = [&](std::uint64_t uptime) { return 50'000 + uptime * percent / 100; };
    LeadersClock clock(0);
    clock.note(1, leaders(0), 0, 0);
    for (std::uint64_t now = 20; now < 5000; now += 20) {
      clock.note(1, leaders(now - 10), now - 20, now);
      ASSERT_LE(clock.earliest_at(now), leaders(now) + 1);
      ASSERT_GE(clock.latest_at(now) + 1, leaders(now));
    }
  }
}

TEST(LeadersClock, AnEarlierAnswerYieldsToOneThatContradictsIt) {
  LeadersClock clock(0);
  clock.note(1, 50'100, 100, 100);
  clock.note(1, 50'500, 1000, 1010);
  EXPECT_EQ(clock.earliest_at(1010), 50'500U);
}

TEST(LeadersClock, AReadingFollowsOnlyEarlierStampsOfItsOwnClock) {
  LeadersClock clock(0);
  clock.note(1, 50'100, 100, 100);
  const LeadersClock::Reading reading = clock.read(200);
  EXPECT_TRUE(reading.follows(clock.stamp(100)));
  EXPECT_TRUE(reading.follows(clock.stamp(210)));
  EXPECT_FALSE(reading.follows(clock.stamp(300)));
  clock.note(2, 10'000, 1000, 1000);
  EXPECT_FALSE(reading.follows(clock.stamp(1000)));
}

TEST(LeadersClock, AnAnswerThatArrivesLateDoesNotMoveAStampIntoTheFuture) {
  LeadersClock quick(0), paused(0);
  quick.note(1, 50'100, 100, 100);
  paused.note(1, 50'100, 100, 30'000);
  EXPECT_EQ(paused.stamp(90), quick.stamp(90));
  EXPECT_EQ(paused.next_stamp(paused.stamp(90)), paused.stamp(91));
  EXPECT_EQ(paused.next_stamp(paused.stamp(100)), paused.stamp(100));
}

TEST(LeadersClock, AReadingAfterTheLastAnswerAllowsOnlyForTheUsualDrift) {
  LeadersClock clock(0);
  clock.note(1, 150'000, 100'000, 100'000);
  EXPECT_LE(clock.read(0).earliest, 48'000U);
  EXPECT_GE(clock.read(0).latest, 52'000U);
  const LeadersClock::Reading after_an_hour = clock.read(3'700'000);
  EXPECT_LE(after_an_hour.earliest, 3'749'640U);
  EXPECT_GE(after_an_hour.earliest, 3'749'000U);
}

TEST(LeadersClock, DriftIsNoJump) {
  LeadersClock clock(0);
  clock.note(1, 50'100, 100, 100);
  clock.note(1, 151'000, 100'000, 100'000);
  EXPECT_FALSE(clock.has_jumped_since(0));
}

TEST(LeadersClock, AnotherLeadersTimeIsAJumpInEitherDirection) {
  for (const std::uint64_t time : {50'800, 51'200}) {
    LeadersClock clock(0);
    clock.note(1, 50'100, 100, 101);
    clock.note(2, time, 1000, 1001);
    EXPECT_TRUE(clock.has_jumped_since(900));
    EXPECT_FALSE(clock.has_jumped_since(1002));
  }
}

}  // namespace
}  // namespace coney
