// Channel 1 waits for a queue that the test holds, while other channels of its connection work.

#include <gtest/gtest.h>

#include "broker/base/transport/endpoint.h"
#include "broker/client/held_frames.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/integration/queue_names.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

class SuspendedChannel : public testing::Test {
 protected:
  void SetUp() override {
    auto names = std::make_unique<QueueNames>();
    const QueueNames& known = *names;
    server_.extend(std::move(names));
    ASSERT_EQ(server_.start(), std::nullopt);
    client_ = std::make_unique<Client>(port());
    client_->declare("slow");
    client_->declare("quick");
    client_->open_channel(2);
    slow_ = known.of("slow");
    hold_ = ask_queue(server_, slow_, HoldCall{}).messages;
    client_->send_get(1, "slow");
  }

  std::uint16_t port() { return server_.endpoints()[0].port; }
  void let_go() { ask_queue(server_, slow_, LetGoCall{hold_}); }
  std::uint32_t count_on_channel_2(const std::string& queue) {
    client_->send_declare(2, queue);
    return client_->await_declared(2, queue).messages;
  }

  TemporaryDirectory directory_;
  Server server_{broker_config(directory_ / "data"), system_resources()};
  std::unique_ptr<Client> client_;
  QueueId slow_;
  std::uint64_t hold_ = 0;
};

TEST_F(SuspendedChannel, DoesNotTakeTheAnswerForAnotherChannel) {
  Client other(port());
  other.publish("", "slow", "m");
  ASSERT_EQ(other.counts("slow").messages, 1U);
  EXPECT_EQ(count_on_channel_2("slow"), 1U);
  let_go();
  EXPECT_EQ(client_->await_got(1).value().body, "m");
}

TEST_F(SuspendedChannel, HandlesItsLaterFramesInOrderAfterTheAnswer) {
  client_->publish("", "quick", "a");
  client_->send_declare(1, "new");
  client_->publish("", "new", "b");
  client_->send_declare(1, "new", {.passive = true});
  EXPECT_EQ(count_on_channel_2("quick"), 0U);
  let_go();
  EXPECT_FALSE(client_->await_got(1));
  EXPECT_EQ(client_->await_declared(1, "new").messages, 0U);
  EXPECT_EQ(client_->await_declared(1, "new").messages, 1U);
  EXPECT_EQ(count_on_channel_2("quick"), 1U);
}

TEST_F(SuspendedChannel, LosesNothingWhenMoreArrivesThanCanBeHeld) {
  const auto body = [](int n) {
    return std::to_string(n) + std::string(HeldFrames::kMostBytes / 21, 'x');
  };
  for (int n = 0; n != 20; ++n) client_->publish("", "quick", body(n));
  client_->send_declare(2, "quick");
  client_->publish("", "quick", body(20));
  EXPECT_EQ(client_->await_declared(2, "quick").messages, 0U);
  let_go();
  EXPECT_FALSE(client_->await_got(1));
  for (int n = 0; n != 21; ++n) ASSERT_EQ(client_->get("quick").value().body, body(n));
}

TEST_F(SuspendedChannel, PublishesItsHeldMessagesBeforeTheConnectionCloses) {
  client_->publish("", "quick", "a");
  client_->send_declare(2, "quick");
  client_->send_close();
  EXPECT_EQ(client_->await_declared(2, "quick").messages, 0U);
  let_go();
  EXPECT_FALSE(client_->await_got(1));
  Client other(port());
  EXPECT_TRUE(becomes_true([&] { return other.counts("quick").messages == 1; }));
}

TEST_F(SuspendedChannel, PublishesItsHeldMessagesAfterTheEndOfTheStream) {
  client_->publish("", "quick", "a");
  EXPECT_EQ(count_on_channel_2("quick"), 0U);
  client_.reset();
  Client other(port());
  let_go();
  EXPECT_TRUE(becomes_true([&] { return other.counts("quick").messages == 1; }));
}

TEST_F(SuspendedChannel, WaitsAloneForTheDeletionOfAClosedQueue) {
  let_go();
  EXPECT_FALSE(client_->await_got(1));
  ask_queue(server_, slow_, DeleteCall{.if_unused = true});
  client_->send_declare(1, "slow", {.passive = true});
  EXPECT_EQ(count_on_channel_2("quick"), 0U);
  EXPECT_THROW(client_->await_declared(1, "slow"), ClosedByBroker);
}

}  // namespace
}  // namespace coney::test
