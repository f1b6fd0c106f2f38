#include "broker/client/held_frames.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

void suspend(AwaitedAnswers& awaited, ChannelNumber channel) {
  awaited.add({.then = [](QueueAnswer&) {}, .channel = channel, .may_suspend = true}, true);
}

std::string resume_all(HeldFrames& held, AwaitedAnswers& awaited) {
  std::string taken;
  held.resume(
      awaited, [] { return true; },
      [&](const amqp::Frame& frame) {
        taken += frame.payload;
        return true;
      });
  return taken;
}

TEST(HeldFrames, EmptyFramesCountAgainstTheLimitUntilTheyAreTaken) {
  HeldFrames held;
  for (std::size_t n = 0; held.push_back({3, 1, {}}); ++n) {
    ASSERT_LT(n * sizeof(HeldFrames::Frame), HeldFrames::kMostBytes);
  }
  EXPECT_FALSE(held.push_back({3, 2, {}}));
  ASSERT_TRUE(held.pop_front(1));
  EXPECT_TRUE(held.push_back({3, 2, {}}));
}

TEST(HeldFrames, ResumeInOrderAndKeepTheFrameThatWasPutOff) {
  HeldFrames held;
  AwaitedAnswers awaited;
  suspend(awaited, 7);
  for (const char* payload : {"a", "b", "c"}) ASSERT_TRUE(held.hold({1, 7, payload}, awaited));
  ASSERT_TRUE(awaited.take(7, {}));
  std::string offered;
  bool may_parse = true;
  const auto resume = [&](std::string_view put_off) {
    may_parse = true;
    held.resume(
        awaited, [&] { return may_parse; },
        [&](const amqp::Frame& frame) {
          offered += frame.payload;
          return may_parse = frame.payload != put_off;
        });
  };
  resume("b");
  EXPECT_EQ(offered, "ab");
  resume("");
  EXPECT_EQ(offered, "abbc");
  EXPECT_TRUE(held.empty());
}

TEST(HeldFrames, WaitForTheirChannelAndLeaveFramesOfTheConnectionToIt) {
  HeldFrames held;
  AwaitedAnswers awaited;
  suspend(awaited, 1);
  suspend(awaited, 2);
  ASSERT_TRUE(held.hold({1, 1, "suspended"}, awaited));
  ASSERT_TRUE(held.hold({1, 2, "free"}, awaited));
  ASSERT_TRUE(awaited.take(2, {}));
  EXPECT_EQ(resume_all(held, awaited), "free");
  EXPECT_FALSE(awaited.blocks_connection());
  EXPECT_FALSE(held.hold({1, 0, "close"}, awaited));
  EXPECT_TRUE(awaited.blocks_connection());
  ASSERT_TRUE(awaited.take(1, {}));
  EXPECT_EQ(resume_all(held, awaited), "suspended");
}

TEST(HeldFrames, WaitOnWhenAnAnswerSuspendsTheirChannelAgain) {
  HeldFrames held;
  AwaitedAnswers awaited;
  suspend(awaited, 1);
  ASSERT_TRUE(held.hold({1, 1, "a"}, awaited));
  ASSERT_TRUE(awaited.take(1, {}));
  suspend(awaited, 1);
  EXPECT_EQ(resume_all(held, awaited), "");
  ASSERT_TRUE(awaited.take(1, {}));
  EXPECT_EQ(resume_all(held, awaited), "a");
}

TEST(HeldFrames, AnAnswerCostsNoStepsForTheChannelsThatStillWait) {
  constexpr ChannelNumber kChannels = 2000;
  HeldFrames held;
  AwaitedAnswers awaited;
  for (ChannelNumber channel = 1; channel <= kChannels; ++channel) {
    suspend(awaited, channel);
    ASSERT_TRUE(held.hold({1, channel, "a"}, awaited));
  }
  for (ChannelNumber channel = 1; channel <= kChannels; ++channel) {
    ASSERT_TRUE(awaited.take(channel, {}));
    int steps = 0;
    held.resume(awaited, [&] { return ++steps != 0; }, [](const amqp::Frame&) { return true; });
    ASSERT_LT(steps, 10);
  }
  EXPECT_TRUE(held.empty());
}

}  // namespace
}  // namespace coney
