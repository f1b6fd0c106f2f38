#include "broker/model/stats/unroutable.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace coney {
namespace {

TEST(UnroutableNotes, CountByExchangeAndKey) {
  UnroutableNotes notes;
  for (int n = 0; n != 3; ++n) {
    notes.add("events", "a", false);
    notes.add("events", "b", true);
  }
  notes.add("other", "a", false);
  auto taken = notes.take();
  std::ranges::sort(taken, {},
                    [](const Unroutable& one) { return one.exchange + one.routing_key; });
  EXPECT_EQ(taken, (std::vector<Unroutable>{
                       {"events", "a", 0, 3}, {"events", "b", 3, 0}, {"other", "a", 0, 1}}));
  EXPECT_TRUE(notes.take().empty());
}

TEST(UnroutableNotes, KeepFewOfManyKeysAndCountTheseOn) {
  UnroutableNotes notes;
  for (int round = 0; round != 2; ++round) {
    for (int key = 0; key != 1000; ++key) notes.add("", std::to_string(key), false);
  }
  const auto taken = notes.take();
  ASSERT_EQ(taken.size(), UnroutableNotes::kMost);
  for (const Unroutable& one : taken) EXPECT_EQ(one.dropped, 2u) << one.routing_key;
}

}  // namespace
}  // namespace coney
