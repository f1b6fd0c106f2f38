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

}  // namespace
}  // namespace coney
