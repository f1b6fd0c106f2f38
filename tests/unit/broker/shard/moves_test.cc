#include <gtest/gtest.h>

#include "broker/shard/affinity.h"
#include "broker/shard/shard_load.h"

namespace coney {
namespace {

void pass_tick(Affinity& affinity, std::uint32_t with_first, std::uint32_t with_second) {
  for (int n = 0; n != 10; ++n) {
    affinity.note(local_shard(0), with_first);
    affinity.note(local_shard(1), with_second);
  }
  affinity.end_tick(100);
}

TEST(Affinity, LastsWhileNearlyAllTrafficIsWithOneShard) {
  Affinity affinity;
  pass_tick(affinity, 5, 95);
  pass_tick(affinity, 0, 20);
  EXPECT_EQ(affinity.shard(), local_shard(1));
  EXPECT_EQ(affinity.ticks(), 2U);
  pass_tick(affinity, 20, 0);
  EXPECT_EQ(affinity.shard(), local_shard(0));
  EXPECT_EQ(affinity.ticks(), 1U);
}

TEST(Affinity, IsNoneForMixedOrLittleTraffic) {
  Affinity affinity;
  pass_tick(affinity, 30, 70);
  EXPECT_EQ(affinity.shard(), std::nullopt);
  pass_tick(affinity, 0, 9);
  EXPECT_EQ(affinity.shard(), std::nullopt);
}

TEST(ShardLoad, PromisesItsSpareTimeOnce) {
  ShardLoad load;
  load.measure(ShardLoad::Seconds(1), ShardLoad::Seconds(0.5));
  EXPECT_TRUE(load.promise(0.5));
  EXPECT_FALSE(load.promise(0.5));
  EXPECT_TRUE(load.promise(0.1));
}

TEST(ShardLoad, StaysFullOnlyWithoutABreak) {
  ShardLoad load;
  ShardLoad::Seconds now{};
  for (std::uint32_t n = 0; n != ShardLoad::kTicksFull; ++n) {
    EXPECT_FALSE(load.stays_full());
    ++now;
    load.measure(now, now);
  }
  EXPECT_TRUE(load.stays_full());
  load.measure(2 * now, now);
  EXPECT_FALSE(load.stays_full());
}

}  // namespace
}  // namespace coney
