#include "broker/queue/local/message_queue.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/queue/queue_ports.h"

namespace coney::test {
namespace {

class MessageQueueTest : public testing::Test {
 protected:
  void publish(std::string_view body) { queue_.publish(queue_message(body), {}, {}, {}); }

  // Asks for a message; what it is, or why there is none, is noted when the answer comes.
  void get() {
    const auto note = [this](const QueueAnswer& answer) {
      if (answer.status == QueueStatus::kGone) return answers_.emplace_back("gone"), void();
      answers_.emplace_back(answer.delivery ? answer.delivery->message->body() : "empty");
    };
    if (const auto answer = queue_.call(GetCall{.no_ack = true}, {.then = note})) note(*answer);
  }

  FakeHost host_;
  FakeJournal journal_;
  MessageQueue queue_{host_, journal_, QueueId{ShardId{0}, 0, 1}, queue_record("q"),
                      plain_queue_settings()};
  std::vector<std::string> answers_;
};

TEST_F(MessageQueueTest, GetIsAnsweredAtOnceWhenAMessageIsThere) {
  publish("a");
  get();
  get();
  EXPECT_EQ(answers_, (std::vector<std::string>{"a", "empty"}));
}

TEST_F(MessageQueueTest, GetsOfAHeldQueueAreAnsweredInOrderWhenItIsLetGo) {
  publish("a");
  publish("b");
  const auto hold = queue_.call(HoldCall{}, {});
  get();
  get();
  get();
  EXPECT_TRUE(answers_.empty());
  queue_.call(LetGoCall{hold->messages}, {});
  EXPECT_EQ(answers_, (std::vector<std::string>{"a", "b", "empty"}));
}

TEST_F(MessageQueueTest, GetsThatWaitHearThatTheQueueIsGone) {
  queue_.call(HoldCall{}, {});
  get();
  queue_.retire();
  EXPECT_EQ(answers_, (std::vector<std::string>{"gone"}));
}

constexpr PublishId kConfirmed{{ShardId{0}, 0, 1}, 1, 1};

TEST_F(MessageQueueTest, AClosedQueueAnswersAPublishOnlyWhenItIsDeleted) {
  EXPECT_TRUE(queue_.call(DeleteCall{.if_empty = true}, {}).value().delete_now);
  EXPECT_EQ(queue_.publish(queue_message("a"), kConfirmed, {}, {}), PublishOutcome::kLater);
  EXPECT_TRUE(host_.confirms.empty());
  queue_.retire();
  EXPECT_TRUE(host_.confirms.at(0).is_of_deleted_queue());
}

TEST_F(MessageQueueTest, AClosedQueueAsksForItsOverdueDeletionAndRefusesMessages) {
  queue_.call(DeleteCall{.if_unused = true}, {});
  queue_.publish(queue_message("a"), kConfirmed, {}, {});
  host_.time += 5000;
  queue_.on_time();
  EXPECT_EQ(host_.deletions, 1);
  EXPECT_FALSE(host_.confirms.at(0).accepted);
  EXPECT_EQ(host_.confirms.at(0).refusal, QueueRefusal::kUnavailable);
  EXPECT_EQ(queue_.publish(queue_message("b"), kConfirmed.after(1), {}, {}),
            PublishOutcome::kRefused);
}

TEST_F(MessageQueueTest, ASecondDeletionOrAPurgeOfAClosedQueueSucceeds) {
  publish("a");
  queue_.call(DeleteCall{.if_unused = true}, {});
  EXPECT_EQ(queue_.call(DeleteCall{.if_unused = true}, {}).value().status, QueueStatus::kOk);
  EXPECT_EQ(queue_.call(PurgeCall{}, {}).value().messages, 1U);
  EXPECT_EQ(queue_.call(CountCall{}, {}).value().status, QueueStatus::kGone);
}

}  // namespace
}  // namespace coney::test
