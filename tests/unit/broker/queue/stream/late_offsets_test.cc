#include "broker/queue/stream/late_offsets.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(LateOffsets, ALowerOffsetThatCameBeforeTheStoredOneIsRefused) {
  constexpr auto kPrompt = StoreOffset::Urgency::kPrompt;
  LateOffsets offsets;
  EXPECT_TRUE(offsets.admits({"c", 100, kPrompt, 90'000}, 5));
  EXPECT_FALSE(offsets.admits({"c", 10, kPrompt, 89'700, 5}, 100));
  EXPECT_TRUE(offsets.admits({"c", 10, kPrompt, 90'001, 5}, 100));
  EXPECT_TRUE(offsets.admits({"c", 1, kPrompt, 30'000}, 10)) << "This clock is wrong.";
}

TEST(LateOffsets, AnEarlierOffsetDoesNotUndoARewind) {
  LateOffsets offsets;
  EXPECT_TRUE(offsets.admits({"c", 0, StoreOffset::Urgency::kPrompt, 90'000}, 100));
  EXPECT_FALSE(offsets.admits({"c", 150, StoreOffset::Urgency::kDelayed, 70'000, 100}, 0));
}

TEST(LateOffsets, ADelayedCallLowersOnlyAnOffsetThatItsClientKnew) {
  constexpr auto kDelayed = StoreOffset::Urgency::kDelayed;
  LateOffsets offsets;
  EXPECT_FALSE(offsets.admits({"c", 0, kDelayed, 1, 40}, 50));
  EXPECT_TRUE(offsets.admits({"c", 0, kDelayed, 1, 50}, 50));
  EXPECT_TRUE(offsets.admits({"c", 60, kDelayed, 1}, 50));
}

}  // namespace
}  // namespace coney
