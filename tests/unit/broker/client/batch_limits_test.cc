#include "broker/client/batch_limits.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(BatchLimit, ManyQueuesGetLongBatchesOnlyIfTheyShareTheMessages) {
  EXPECT_EQ(BatchLimit().longest(1000), BatchLimit::kMostMessages);
  EXPECT_EQ(BatchLimit(1000, 0).longest(1000), 34U);
  EXPECT_EQ(BatchLimit(1000, 1000).longest(1000), 2U);
  EXPECT_EQ(BatchLimit(100'000, 0).longest(1000), 1U);
}

}  // namespace
}  // namespace coney
