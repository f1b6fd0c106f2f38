#include "broker/protocols/stream/group_turn.h"

#include <gtest/gtest.h>

namespace coney::stream_protocol {
namespace {

constexpr std::chrono::seconds kTurnPatience{10};

GroupTurn::Time at_second(int second) {
  return GroupTurn::Time(std::chrono::seconds(second));
}

TEST(GroupTurn, IsHeldUntilTheClientHasAnsweredTheLastUpdate) {
  GroupTurn turn;
  EXPECT_FALSE(turn.holds());
  turn.change(1, at_second(0));
  turn.change(2, at_second(1));
  EXPECT_FALSE(turn.take_answer(1));
  EXPECT_TRUE(turn.holds() && !turn.is_active());
  EXPECT_TRUE(turn.take_answer(2));
  EXPECT_FALSE(turn.holds());
  EXPECT_FALSE(turn.take_answer(2));
  EXPECT_FALSE(turn.fall_silent_after(kTurnPatience, at_second(100)));
}

TEST(GroupTurn, IsGivenUpAtOnceByASilentClient) {
  GroupTurn turn;
  turn.change(1, at_second(0));
  EXPECT_FALSE(turn.fall_silent_after(kTurnPatience, at_second(9)));
  EXPECT_TRUE(turn.fall_silent_after(kTurnPatience, at_second(10)));
  EXPECT_FALSE(turn.fall_silent_after(kTurnPatience, at_second(11)));
  EXPECT_TRUE(turn.holds() && turn.is_silent());
  turn.change(2, at_second(11));
  EXPECT_FALSE(turn.holds());
  EXPECT_TRUE(turn.has_waited(std::chrono::seconds(60), at_second(60)));
  turn.take_answer(1);
  EXPECT_TRUE(turn.is_silent());
  turn.take_answer(2);
  EXPECT_FALSE(turn.is_silent());
}

}  // namespace
}  // namespace coney::stream_protocol
