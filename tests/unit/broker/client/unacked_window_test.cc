#include "broker/client/unacked_window.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

const QueueId kQueue{ShardId{0}, 1, 1};
const QueueId kOtherQueue{ShardId{0}, 2, 1};

Unacked delivery_of(QueueId queue, QueuePosition position = 0, TickCount delivered = 0) {
  return {.queue = queue, .delivered = delivered, .position = position};
}

std::vector<DeliveryTag> tags(UnackedWindow& window, DeliveryTag last = 0) {
  std::vector<DeliveryTag> found;
  window.visit(last, [&found](DeliveryTag tag, const Unacked&) { found.push_back(tag); });
  return found;
}

TEST(UnackedWindow, TagsCountDeliveriesThatNeedNoAcknowledgement) {
  UnackedWindow window;
  EXPECT_EQ(window.add(delivery_of(kQueue)), 1u);
  EXPECT_EQ(window.skip(), 2u);
  EXPECT_EQ(window.add(delivery_of(kQueue)), 3u);
  EXPECT_EQ(tags(window), (std::vector<DeliveryTag>{1, 3}));
}

TEST(UnackedWindow, FindsOnlyWhatIsNotSettled) {
  UnackedWindow window;
  for (QueuePosition position = 0; position != 3; ++position) {
    window.add(delivery_of(kQueue, position));
  }
  EXPECT_EQ(window.take(2).position, 1u);
  for (DeliveryTag gone : {0, 2, 4}) EXPECT_EQ(window.find(gone), nullptr) << gone;
  EXPECT_EQ(window.find(3)->position, 2u);
  EXPECT_EQ(window.size(), 2u);
}

TEST(UnackedWindow, WhatIsVisitedMayBeTaken) {
  UnackedWindow window;
  for (int n = 0; n != 1000; ++n) window.add(delivery_of(kQueue));
  std::size_t taken = 0;
  window.visit(900, [&](DeliveryTag tag, const Unacked&) {
    window.take(tag);
    ++taken;
  });
  EXPECT_EQ(taken, 900u);
  EXPECT_EQ(tags(window, 902), (std::vector<DeliveryTag>{901, 902}));
}

TEST(UnackedWindow, AcknowledgementsOfOverdueDeliveriesMayBeLate) {
  UnackedWindow window;
  for (int n = 0; n != 3; ++n) window.add(delivery_of(kQueue));
  EXPECT_FALSE(window.may_be_late(2));
  window.take_overdue(2);
  EXPECT_TRUE(window.may_be_late(2));
  EXPECT_FALSE(window.may_be_late(0));
  EXPECT_FALSE(window.may_be_late(3));
}

TEST(UnackedWindow, ListsTheDeliveriesOfOneQueueWithTheirAge) {
  UnackedWindow window;
  const std::chrono::milliseconds tick(250);
  window.add(delivery_of(kQueue, 7, 10));
  window.add(delivery_of(kOtherQueue, 8, 11));
  window.add(delivery_of(kQueue, 9, 12));
  const UnackedList all = window.list({}, 12, tick);
  ASSERT_EQ(all.deliveries.size(), 3u);
  EXPECT_EQ(all.deliveries[0].age, 500u);
  EXPECT_FALSE(all.more);
  const UnackedList some = window.list({.queue = kQueue, .most = 1}, 12, tick);
  ASSERT_EQ(some.deliveries.size(), 1u);
  EXPECT_EQ(some.deliveries[0].position, 7u);
  EXPECT_TRUE(some.more);
}

TEST(UnackedWindow, ShrinkingChangesNoTagAndDropsNoDelivery) {
  UnackedWindow window;
  for (DeliveryTag tag = 1; tag != 300; ++tag) {
    ASSERT_EQ(window.add(delivery_of(kQueue, tag)), tag);
    window.shrink();
    ASSERT_EQ(tags(window), std::vector{tag});
    window.take(tag);
    window.shrink();
  }
}

}  // namespace
}  // namespace coney
