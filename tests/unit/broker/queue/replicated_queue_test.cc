// A queue whose group is this node alone: nothing happens before the disk has it.

#include <gtest/gtest.h>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/replicated/lone_proxy.h"
#include "broker/queue/replicated/message_replica.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney::test {
namespace {

QueueSettingsPtr quorum_settings() {
  auto settings = std::make_shared<QueueSettings>();
  settings->type = QueueType::kQuorum;
  return settings;
}

class ReplicatedQueueTest : public testing::Test {
 protected:
  ReplicatedQueueTest() {
    queue_.bootstrap();
    settle_down();
  }

  ReplicaQueue make_replica(QueueSettingsPtr settings, ReplicaPlacement place) {
    auto made = std::make_unique<MessageQueue>(host_, journal_, kQueue, queue_record("q"),
                                               std::move(settings), kStored);
    Replica& replica = MessageReplica::attach(*made, std::move(place)).replica();
    return {std::move(made), &replica};
  }

  // What the queue has said in this turn is on disk, or lost.
  void turn(bool durable = true) {
    if (std::exchange(host_.turn_ends, false)) queue_.end_turn();
    if (journal_.submit()) queue_.disk().logged(durable);
  }
  void settle_down() {
    while (host_.turn_ends) turn();
  }

  PublishOutcome publish(std::string_view body) {
    return queue_.publish(queue_message(body), {kPublisher, 1, ++sequence_}, {}, {});
  }
  void ask_for_count() {
    counted_.reset();
    queue_.call(CountCall{},
                {.then = [this](const QueueAnswer& answer) { counted_ = answer.messages; }});
  }
  std::optional<std::uint64_t> count() {
    ask_for_count();
    settle_down();
    return counted_;
  }
  void consume() {
    const ConsumerKey key{kPublisher, 1, 1};
    const ConsumerOptions options{
        .gate = std::make_shared<ConsumerGate>(
            ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()})};
    queue_.call(SubscribeCall{key, options, nullptr}, {});
    settle_down();
    queue_.resume(key);
  }

  static constexpr ConnectionId kPublisher{ShardId{0}, 0, 1};
  static constexpr QueueId kQueue{ShardId{0}, 0, 1};
  static constexpr StoredQueueId kStored{7};
  FakeHost host_;
  FakeJournal journal_{true};
  const MakeReplicaQueue make_ = std::bind_front(&ReplicatedQueueTest::make_replica, this);
  LoneProxy queue_{host_, journal_, kQueue, queue_record("q"), quorum_settings(), kStored, make_};
  PublishSequence sequence_ = 0;
  std::optional<std::uint64_t> counted_;
};

TEST_F(ReplicatedQueueTest, MessagesAreDeliveredAndConfirmedOnceTheDiskHasThem) {
  consume();
  EXPECT_EQ(publish("a"), PublishOutcome::kLater);
  EXPECT_EQ(publish("b"), PublishOutcome::kLater);
  queue_.end_turn();
  EXPECT_TRUE(host_.delivered.empty());
  EXPECT_TRUE(host_.confirms.empty());
  settle_down();
  ASSERT_EQ(host_.delivered.size(), 2U);
  EXPECT_EQ(host_.delivered[1].messages.front()->body(), "b");
  ASSERT_EQ(host_.confirms.size(), 1U);
  EXPECT_EQ(host_.confirms[0].first.sequence, 1U);
  EXPECT_EQ(host_.confirms[0].count, 2U);
}

// After a restart a queue without one counts as delivered.
TEST_F(ReplicatedQueueTest, DeliveriesCanBeMarkedBeforeTheFirstMessageIsLogged) {
  EXPECT_TRUE(journal_.delivery_slots.empty());
  publish("a");
  queue_.end_turn();
  EXPECT_FALSE(journal_.delivery_slots.empty());
}

TEST_F(ReplicatedQueueTest, APurgeIsAnsweredOnceTheDiskHasIt) {
  publish("a");
  settle_down();
  std::optional<std::uint64_t> purged;
  EXPECT_FALSE(queue_.call(PurgeCall{}, {.then = [&](const auto& got) { purged = got.messages; }}));
  queue_.end_turn();
  EXPECT_EQ(purged, std::nullopt);
  turn();
  settle_down();
  EXPECT_EQ(purged, 1U);
}

TEST(DurableQueue, APurgeIsAnsweredOnceTheDiskHasIt) {
  FakeHost host;
  FakeJournal journal{true};
  MessageQueue queue(host, journal, QueueId{ShardId{0}, 0, 1}, queue_record("q"), quorum_settings(),
                     StoredQueueId{7});
  queue.publish(queue_message("a"), {}, {}, {});
  std::optional<std::uint64_t> purged;
  EXPECT_FALSE(queue.call(PurgeCall{}, {.then = [&](const auto& got) { purged = got.messages; }}));
  EXPECT_EQ(purged, std::nullopt);
  ASSERT_EQ(journal.waiting_for_disk.size(), 1U);
  journal.waiting_for_disk.front()(true);
  EXPECT_EQ(purged, 1U);
}

TEST_F(ReplicatedQueueTest, CountWaitsForWhatWasPublishedBefore) {
  publish("a");
  ask_for_count();
  queue_.end_turn();
  EXPECT_EQ(counted_, std::nullopt);
  settle_down();
  EXPECT_EQ(counted_, 1U);
}

TEST_F(ReplicatedQueueTest, WhatTheDiskHasLostIsSaidAgain) {
  publish("a");
  turn(false);
  EXPECT_TRUE(host_.confirms.empty());
  EXPECT_EQ(count(), std::nullopt);
  queue_.disk().retry_disk();
  turn();
  settle_down();
  EXPECT_EQ(counted_, 1U);
  EXPECT_EQ(host_.confirms.size(), 1U);
}

TEST_F(ReplicatedQueueTest, SettledMessagesAreNotThereAgain) {
  consume();
  publish("a");
  settle_down();
  const DeliverMail delivered = host_.delivered.at(0);
  queue_.settle(delivered.position, 1, Settlement::kAcknowledge, false);
  EXPECT_EQ(count(), 0U);
  queue_.settle(delivered.position, 1, Settlement::kRequeue, false);  // too late
  settle_down();
  EXPECT_EQ(count(), 0U);
  EXPECT_EQ(host_.delivered.size(), 1U);
}

TEST_F(ReplicatedQueueTest, MessageThatNeedsNoAckIsGivenAwayOnceItHasLeft) {
  publish("a");
  settle_down();
  std::optional<QueueAnswer> got;
  const auto note = [&got](QueueAnswer answer) { got = std::move(answer); };
  EXPECT_FALSE(queue_.call(GetCall{.no_ack = true}, {.then = note}));
  queue_.end_turn();
  EXPECT_FALSE(got);
  EXPECT_EQ(count(), 0U);
  ASSERT_TRUE(got && got->delivery);
  EXPECT_EQ(got->delivery->message->body(), "a");
  got.reset();
  queue_.call(GetCall{.no_ack = true}, {.then = note});
  queue_.end_turn();
  EXPECT_TRUE(got) << "there is none to wait for";
}

// Positions are what members agree on: an idle queue goes on where it was.
TEST_F(ReplicatedQueueTest, PositionsGoOnAfterAnIdleTime) {
  consume();
  publish("a");
  settle_down();
  queue_.settle(host_.delivered.at(0).position, 1, Settlement::kAcknowledge, false);
  settle_down();
  queue_.compact();
  publish("b");
  settle_down();
  EXPECT_EQ(host_.delivered.at(1).position, host_.delivered.at(0).position + 1);
}

TEST_F(ReplicatedQueueTest, ItsStatisticsNameNoLeaderAndNoReplicas) {
  publish("a");
  settle_down();
  const QueueUpdate update = queue_.report();
  EXPECT_EQ(update.gauges.messages_ready, 1U);
  EXPECT_FALSE(update.gauges.restoring);
  EXPECT_EQ(update.gauges.leader, NodeNumber{});
  EXPECT_TRUE(update.gauges.replicas.empty());
}

TEST_F(ReplicatedQueueTest, PublishersHearOfAQueueThatIsGone) {
  publish("a");
  queue_.retire();
  ASSERT_EQ(host_.confirms.size(), 1U);
  EXPECT_TRUE(host_.confirms[0].is_of_deleted_queue());
}

}  // namespace
}  // namespace coney::test
