#include "mgmt-ui/views/stats/unroutable_table.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

constexpr Millisecond kNoted = 1'200'000'000;

std::shared_ptr<const ConnectionFacts> sender(const std::string& name, const std::string& peer) {
  auto facts = std::make_shared<ConnectionFacts>();
  facts->name = name;
  facts->user = "u";
  facts->vhost = "v";
  facts->peer_host = peer;
  return facts;
}

TEST(UnroutableTable, ASenderThatConnectsAgainIsOneRow) {
  UnroutableTable table;
  table.add(sender("first", "10.0.0.1"), {"events", "key", 1, 2}, kNoted);
  table.add(sender("second", "10.0.0.1"), {"events", "key", 0, 5}, kNoted + 1000);
  table.add(sender("third", "10.0.0.2"), {"events", "key", 0, 1}, kNoted);
  ASSERT_EQ(table.rows().size(), 2u);
  const UnroutableTable::Row& row = table.rows().begin()->second;
  EXPECT_EQ(row.messages, (Unroutable{"events", "key", 1, 7}));
  EXPECT_EQ(row.sender->name, "second");
  EXPECT_EQ(row.first_at, kNoted);
  EXPECT_EQ(row.last_at, kNoted + 1000);
}

TEST(UnroutableTable, WhatIsOldIsForgotten) {
  UnroutableTable table;
  table.add(sender("a", "a"), {"events", "old", 0, 1}, kNoted);
  table.add(sender("a", "a"), {"events", "new", 0, 1}, kNoted + 1000);
  table.forget_old(kNoted + UnroutableTable::kKept + 500);
  ASSERT_EQ(table.rows().size(), 1u);
  EXPECT_EQ(table.rows().begin()->second.messages.routing_key, "new");
}

TEST(UnroutableTable, OfMoreThanItHoldsTheLatestStay) {
  UnroutableTable table;
  const auto from = sender("a", "a");
  for (Millisecond n = 0; n != 10 * UnroutableTable::kMost; ++n) {
    table.add(from, {"events", std::to_string(n), 0, 1}, kNoted + n / 100);
    ASSERT_LE(table.rows().size(), UnroutableTable::kMost);
  }
  const std::string last = std::to_string(10 * UnroutableTable::kMost - 1);
  EXPECT_TRUE(table.rows().contains({"v", "events", last, "u", "a"}));
  EXPECT_GE(table.rows().size(), UnroutableTable::kMost / 2);
}

}  // namespace
}  // namespace coney::management
