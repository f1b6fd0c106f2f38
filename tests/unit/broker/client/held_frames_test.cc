#include "broker/client/held_frames.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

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
  for (const char* payload : {"a", "b", "c"}) ASSERT_TRUE(held.hold({1, 7, payload}, awaited));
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
  awaited.add({.then = [](QueueAnswer&) {}, .channel = 1, .may_suspend = true});
  awaited.tick();
  awaited.tick();
  ASSERT_TRUE(held.hold({1, 1, "suspended"}, awaited));
  ASSERT_TRUE(held.hold({1, 2, "free"}, awaited));
  std::string taken;
  held.resume(
      awaited, [] { return true; },
      [&](const amqp::Frame& frame) {
        taken += frame.payload;
        return true;
      });
  EXPECT_EQ(taken, "free");
  EXPECT_FALSE(awaited.blocks_connection());
  EXPECT_FALSE(held.hold({1, 0, "close"}, awaited));
  EXPECT_TRUE(awaited.blocks_connection());
}

}  // namespace
}  // namespace coney
