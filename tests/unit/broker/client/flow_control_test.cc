#include "broker/client/flow_control.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(FlowControl, StopsParsingUntilQueuesReturnCredit) {
  FlowControl flow;
  flow.mailed(FlowControl::kCredit - 1);
  EXPECT_FALSE(flow.stops_parsing());
  flow.mailed(1);
  EXPECT_TRUE(flow.stops_parsing());
  EXPECT_EQ(flow.state(), ConnectionState::kFlow);
  flow.take_credit({.bytes = 1});
  EXPECT_FALSE(flow.stops_parsing());
}

TEST(FlowControl, AllowsLessMailWhileConsumersAreBehind) {
  FlowControl flow;
  flow.mailed(FlowControl::kCreditInFlow);
  EXPECT_FALSE(flow.waits_for_consumers());
  flow.take_credit({.pace = Pace::kYields});
  EXPECT_TRUE(flow.waits_for_consumers());
  EXPECT_TRUE(flow.take_small_read());
  EXPECT_FALSE(flow.take_small_read());
}

TEST(FlowControl, EndsAHoldThatNoQueueReleases) {
  FlowControl flow;
  flow.keep_pace(Pace::kHeld);
  for (int tick = 1; tick != FlowControl::kTicksInFlow; ++tick) EXPECT_FALSE(flow.tick());
  EXPECT_TRUE(flow.waits_for_consumers());
  EXPECT_TRUE(flow.tick());
  EXPECT_FALSE(flow.waits_for_consumers());
}

TEST(FlowControl, NeverHoldsAClientThatConsumes) {
  FlowControl flow;
  flow.note_delivery();
  flow.keep_pace(Pace::kHeld);
  EXPECT_FALSE(flow.waits_for_consumers());
}

TEST(FlowControl, StaysBlockedUntilEveryAlarmHasEnded) {
  FlowControl flow;
  flow.set_alarm("low on memory");
  EXPECT_EQ(flow.state(), ConnectionState::kBlocking);
  flow.set_alarm_elsewhere("low on disk");
  flow.set_alarm_elsewhere("low on disk");
  EXPECT_TRUE(flow.block());
  EXPECT_FALSE(flow.block());
  flow.set_alarm("");
  flow.set_alarm_elsewhere("");
  EXPECT_FALSE(flow.unblock());
  EXPECT_EQ(flow.alarm_reason(), "low on disk");
  flow.set_alarm_elsewhere("");
  EXPECT_TRUE(flow.unblock());
  EXPECT_EQ(flow.state(), ConnectionState::kRunning);
}

}  // namespace
}  // namespace coney
