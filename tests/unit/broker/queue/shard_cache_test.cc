#include "broker/queue/interfaces/shard_cache.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

class Hoard final : public CacheUser {
 public:
  explicit Hoard(ShardCache& cache) : CacheUser(cache, CacheKind::kQueues) { warm(); }
  std::uint64_t weigh() override { return bytes_; }

 private:
  void evict(Eviction /*how*/) override { bytes_ = 0; }
  std::uint64_t bytes_ = 100'000;
};

TEST(ShardCache, TheColdestObjectGoesFirstOnceTheDiskHasRoom) {
  MemoryBudget budget(1, 250'000);
  ShardCache cache;
  cache.attach(budget, 0);
  Hoard first(cache), second(cache), third(cache);
  cache.end_turn([] { return false; });
  EXPECT_EQ(budget.cached(), 300'000);
  first.warm();
  cache.end_turn([] { return true; });
  EXPECT_EQ(second.weigh(), 0U);
  EXPECT_EQ(budget.cached(), 200'000);
}

TEST(ShardCache, AShardLeavesASmallExcessToOneWithColderObjects) {
  MemoryBudget budget(2, 150'000);
  ShardCache idle, busy;
  idle.attach(budget, 0);
  busy.attach(budget, 1);
  Hoard cold(idle);
  idle.end_turn([] { return true; });
  budget.measured(0, 1 << 30);
  busy.tick();
  Hoard recent(busy);
  busy.end_turn([] { return true; });
  idle.tick();
  idle.end_turn([] { return true; });
  EXPECT_EQ(cold.weigh(), 0U);
  EXPECT_NE(recent.weigh(), 0U);
}

TEST(MemoryBudget, MessagesThatQueuesShareDoNotUseItUp) {
  MemoryBudget budget(1, INT32_MAX);
  budget.add(CacheKind::kQueues, 5000);
  budget.measured(100, 1000);
  EXPECT_EQ(budget.room(), 400);
}

}  // namespace
}  // namespace coney
