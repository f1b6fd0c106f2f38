#include "mgmt-ui/views/stats/traffic_tables.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

constexpr ChannelId kFirstChannel{{ShardId{0}, 1, 1}, 1}, kSecondChannel{{ShardId{1}, 1, 1}, 1};
constexpr QueueId kFirstQueue{ShardId{1}, 7, 2}, kOtherQueue{ShardId{0}, 7, 2};

class TrafficTablesTest : public testing::Test {
 protected:
  static std::shared_ptr<const ExchangeRecord> exchange() {
    auto record = std::make_shared<ExchangeRecord>();
    record->vhost = "v";
    record->name = "logs";
    return record;
  }
  void publish(ChannelId channel, QueueId queue, std::uint64_t messages) {
    const auto to = exchange();
    tables_.take({channel, {{to, {}, messages}, {to, queue, messages}}, {}}, 1000);
  }

  const ExchangeName name_{"v", "logs"};
  TrafficTables tables_;
};

TEST_F(TrafficTablesTest, PublishersAreFoundByExchangeAndByQueue) {
  publish(kFirstChannel, kFirstQueue, 2);
  publish(kSecondChannel, kFirstQueue, 3);
  publish(kSecondChannel, kOtherQueue, 4);
  EXPECT_EQ(tables_.published().of_right(name_).size(), 2u);
  EXPECT_EQ(tables_.routed().of_left(name_).size(), 2u);
  ASSERT_EQ(tables_.routed().of_right(kFirstQueue).size(), 1u);
  EXPECT_EQ(tables_.routed().of_right(kFirstQueue)[0]->counts[kPublish], 5u);
  EXPECT_EQ(tables_.used().of_right(kFirstQueue).size(), 2u);
  ASSERT_EQ(tables_.published().of_left(kSecondChannel).size(), 1u);
  EXPECT_EQ(tables_.published().of_left(kSecondChannel)[0]->counts[kPublish], 7u);
}

TEST_F(TrafficTablesTest, WhatAnExchangeBroughtOutlastsTheChannelAndNotTheQueue) {
  publish(kFirstChannel, kFirstQueue, 2);
  publish(kFirstChannel, kOtherQueue, 2);
  tables_.forget(kFirstChannel);
  EXPECT_TRUE(tables_.published().of_right(name_).empty());
  EXPECT_TRUE(tables_.used().of_right(kFirstQueue).empty());
  EXPECT_EQ(tables_.routed().of_left(name_).size(), 2u);
  tables_.forget(kFirstQueue);
  ASSERT_EQ(tables_.routed().of_left(name_).size(), 1u);
  EXPECT_EQ(tables_.routed().of_left(name_)[0]->right, kOtherQueue);
}

TEST_F(TrafficTablesTest, ASweepForgetsWhatIsGone) {
  publish(kFirstChannel, kFirstQueue, 2);
  tables_.sweep(Catalog(), [](QueueId) { return true; }, 1000);
  EXPECT_TRUE(tables_.routed().of_right(kFirstQueue).empty()) << "the exchange is gone";
  EXPECT_TRUE(tables_.published().of_left(kFirstChannel).empty());
  EXPECT_EQ(tables_.used().of_left(kFirstChannel).size(), 1u);
  tables_.sweep(Catalog(), [](QueueId) { return false; }, 1000);
  EXPECT_TRUE(tables_.used().of_left(kFirstChannel).empty());
}

TEST(PairTable, KeepsNoMoreThanItMay) {
  HistoryBudget budget(1 << 20);
  PairTable<int, int> table(2, budget);
  for (int left = 0; left != 3; ++left) table.add(left, 7, {1}, 1000);
  table.add(0, 7, {1}, 1000);
  ASSERT_EQ(table.of_right(7).size(), 2u);
  EXPECT_EQ(table.of_right(7)[0]->counts[kPublish], 2u);
}

}  // namespace
}  // namespace coney::management
