// A connection that moves to the shard of its queue: its client notices nothing.

#include <gtest/gtest.h>

#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

// Three clients on a shard each; the guest has moved to the host's under traffic.
class Moves : public testing::Test {
 protected:
  void SetUp() override {
    host_.declare("work", kDurable);
    third_.declare("elsewhere", kDurable);
    guest_.declare("own", {.exclusive = true});
    guest_.confirm_select();
    guest_.consume("work", "worker");
    publish("work");
    ASSERT_TRUE(becomes_true([this] {
      publish("work");
      take();
      return connections_at(0) == 2;
    }));
  }

  Config config() const {
    Config config = broker_config(directory_ / "data");
    config.shards = 3;
    config.connection_move_rate = 1;
    return config;
  }
  std::uint32_t connections_at(std::size_t shard) {
    return broker_.server().context().shards[shard]->connections().count();
  }
  void publish(const char* queue) {
    for (int n = 0; n != kAtOnce; ++n)
      guest_.publish("", queue, std::to_string(published_++), persistent());
    guest_.wait_for_confirms();
    EXPECT_TRUE(guest_.take_refused().empty());
  }
  void take() {
    for (int n = 0; n != kAtOnce; ++n) {
      const Delivery delivery = guest_.next_delivery();
      ASSERT_EQ(delivery.body, std::to_string(taken_++));
      ASSERT_FALSE(delivery.redelivered);
      guest_.ack(delivery.tag);
    }
  }

  static constexpr int kAtOnce = 5;
  TemporaryDirectory directory_;
  LocalBroker broker_{config()};
  Client host_{broker_.port()}, guest_{broker_.port()}, third_{broker_.port()};
  int published_ = 0, taken_ = 0;
};

TEST_F(Moves, ConnectionFollowsItsTraffic) {
  take();
  guest_.consume("elsewhere", "other");
  EXPECT_TRUE(becomes_true([this] {
    publish("elsewhere");
    take();
    return connections_at(2) == 2;
  }));
  EXPECT_EQ(connections_at(0), 1U);
}

TEST_F(Moves, GuestUsesTheQueuesOfItsHomeAndTheTopology) {
  take();
  guest_.bind("own", "amq.direct", "key");
  guest_.consume("own", "other");
  publish("own");
  take();
  guest_.cancel("other");
  EXPECT_EQ(guest_.counts("own").consumers, 0U);
}

TEST_F(Moves, DirectRepliesFindTheGuest) {
  take();
  guest_.consume("amq.rabbitmq.reply-to", "replies", true);
  guest_.publish("", "elsewhere", "request", {.reply_to = "amq.rabbitmq.reply-to"});
  guest_.wait_for_confirms();
  const Delivery request = third_.get("elsewhere", true).value();
  const std::string address(
      amqp::PropertyList::decode(request.properties).value().reply_to.value());
  for (Client* service : {&host_, &third_}) {
    EXPECT_EQ(service->counts(address).consumers, 1U);
    service->publish("", address, "reply");
    service->flush();
    EXPECT_EQ(guest_.next_delivery().body, "reply");
  }
}

TEST_F(Moves, GuestThatEndsLeavesNothingBehind) {
  Client(std::move(guest_)).flush();
  ASSERT_TRUE(becomes_true([this] { return connections_at(0) == 1; }));
  host_.declare("later", kDurable);  // behind the deletion; until then "own" is locked
  EXPECT_FALSE(host_.queue_exists("own"));
  EXPECT_EQ(host_.counts("work").messages, kAtOnce);
  EXPECT_TRUE(host_.get("work").value().redelivered);
  EXPECT_EQ(Client(broker_.port()).counts("work").consumers, 0U);
}

TEST_F(Moves, GuestIsTurnedAwayLikeOthers) {
  broker_.server().turn_clients_away("maintenance");
  EXPECT_EQ(guest_.wait_for_close(), 320);
}

}  // namespace
}  // namespace coney::test
