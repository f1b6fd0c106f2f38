#include "broker/server/watchdog.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

using std::chrono::seconds;

TEST(Watchdog, ReportsAShardOnceAfterFiveSecondsWithoutProgressAndOnceWhenItRecovers) {
  Watchdog watchdog;
  for (std::uint32_t second = 1; second <= 7; ++second) {
    EXPECT_EQ(watchdog.observe(0, second, seconds(1)), Watchdog::Change::kNone);
    EXPECT_EQ(watchdog.observe(1, 0, seconds(1)),
              second == 5 ? Watchdog::Change::kStalled : Watchdog::Change::kNone);
  }
  EXPECT_TRUE(watchdog.has_stalled_shard());
  EXPECT_EQ(watchdog.observe(1, 1, seconds(1)), Watchdog::Change::kRecovered);
  EXPECT_FALSE(watchdog.has_stalled_shard());
}

TEST(Watchdog, APauseOfTheWholeProcessIsNoStall) {
  Watchdog watchdog;
  EXPECT_EQ(watchdog.observe(0, 0, seconds(60)), Watchdog::Change::kNone);
}

}  // namespace
}  // namespace coney
