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

}  // namespace
}  // namespace coney::test
