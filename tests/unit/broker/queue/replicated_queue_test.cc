// A queue whose group is this node alone: nothing happens before the disk has it.

#include <gtest/gtest.h>

#include "broker/queue/interfaces/consumer_gate.h"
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
    MessageReplica::attach(queue_, {});
    queue_.bootstrap();
    while (!queue_.serves()) turn();
  }

  // What the queue has said in this turn is on disk, or lost.
  void turn(bool durable = true) {
    if (std::exchange(host_.turn_ends, false)) queue_.end_turn();
    if (journal_.submit()) queue_.logged(durable);
  }
  void settle_down() {
    while (host_.turn_ends) turn();
  }

  PublishOutcome publish(std::string_view body) {
    return queue_.publish(queue_message(body), {kPublisher, 1, ++sequence_}, {}, {});
  }
  std::optional<std::uint64_t> count() {
    const auto note = [this](const QueueAnswer& answer) { counted_ = answer.messages; };
    if (const auto answer = queue_.call(CountCall{}, {.then = note})) return answer->messages;
    return std::nullopt;
  }
  void consume() {
    const ConsumerKey key{kPublisher, 1, 1};
    const ConsumerOptions options{
        .gate = std::make_shared<ConsumerGate>(
            ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()})};
    queue_.call(SubscribeCall{key, options, nullptr}, {});
    queue_.resume(key);
  }

  static constexpr ConnectionId kPublisher{ShardId{0}, 0, 1};
  FakeHost host_;
  FakeJournal journal_{true};
  MessageQueue queue_{
      host_,           journal_, QueueId{ShardId{0}, 0, 1}, queue_record("q"), quorum_settings(),
      StoredQueueId{7}};
  PublishSequence sequence_ = 0;
  std::optional<std::uint64_t> counted_;
};

TEST_F(ReplicatedQueueTest, MessagesAreDeliveredAndConfirmedOnceTheDiskHasThem) {
  consume();
  EXPECT_EQ(publish("a"), PublishOutcome::kLater);
  EXPECT_EQ(publish("b"), PublishOutcome::kLater);
  EXPECT_TRUE(host_.delivered.empty());
  turn();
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
  EXPECT_EQ(count(), std::nullopt);
  turn();
  EXPECT_EQ(counted_, 1U);
}

TEST_F(ReplicatedQueueTest, WhatTheDiskHasLostIsSaidAgain) {
  publish("a");
  turn(false);
  EXPECT_TRUE(host_.confirms.empty());
  EXPECT_EQ(count(), std::nullopt);
  queue_.retry_disk();
  turn();
  settle_down();
  EXPECT_EQ(counted_, 1U);
  EXPECT_EQ(host_.confirms.size(), 1U);
}

TEST_F(ReplicatedQueueTest, SettledMessagesAreNotThereAgain) {
  consume();
  publish("a");
  turn();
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
  turn();
  std::optional<QueueAnswer> got;
  const auto note = [&got](QueueAnswer answer) { got = std::move(answer); };
  EXPECT_FALSE(queue_.call(GetCall{.no_ack = true}, {.then = note}));
  EXPECT_FALSE(got);
  EXPECT_EQ(count(), 0U);
  settle_down();
  ASSERT_TRUE(got && got->delivery);
  EXPECT_EQ(got->delivery->message->body(), "a");
  EXPECT_TRUE(queue_.call(GetCall{.no_ack = true}, {.then = note})) << "there is none to wait for";
}

// Positions are what members agree on: an idle queue goes on where it was.
TEST_F(ReplicatedQueueTest, PositionsGoOnAfterAnIdleTime) {
  consume();
  publish("a");
  turn();
  queue_.settle(host_.delivered.at(0).position, 1, Settlement::kAcknowledge, false);
  settle_down();
  queue_.compact();
  publish("b");
  turn();
  EXPECT_EQ(host_.delivered.at(1).position, host_.delivered.at(0).position + 1);
}

TEST_F(ReplicatedQueueTest, PublishersHearOfAQueueThatIsGone) {
  publish("a");
  queue_.retire();
  ASSERT_EQ(host_.confirms.size(), 1U);
  EXPECT_TRUE(host_.confirms[0].accepted);
}

}  // namespace
}  // namespace coney::test
