// Three servers in this process that form a cluster. The sanitizers see the threads and the memory
// of all nodes at once here.

#include <gtest/gtest.h>

#include <array>
#include <future>
#include <memory>
#include <string>

#include "tests/integration/amqp10_client.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/support/reserved_port.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

class ThreeNodes : public testing::Test {
 protected:
  static constexpr int kNodes = 3;

  // The nodes wait for each other, so they start together.
  void SetUp() override {
    std::array<std::future<void>, kNodes> starting;
    for (int node = 0; node != kNodes; ++node) {
      starting[node] = std::async(std::launch::async, [this, node] { start(node); });
    }
    for (auto& started : starting) started.get();
  }

  void start(int node) {
    Config config = broker_config(directory_ / host(node));
    config.node_name = "rabbit@" + host(node);
    config.cluster.secret = "the secret of three test nodes";
    config.cluster.ip = host(node);
    config.cluster.port = links_.number();
    for (int other = 0; other != kNodes; ++other) {
      config.cluster.nodes.push_back("rabbit@" + host(other));
    }
    nodes_[node] = std::make_unique<LocalBroker>(config);
  }
  void stop(int node) { nodes_[node].reset(); }
  std::uint16_t port(int node) { return nodes_[node]->port(); }
  Client connect(int node) { return Client(port(node)); }

  // Publishes the numbers from `first` to before `end` to the queue "q", and waits for their acks.
  void publish(int node, int first, int end) {
    Client client = connect(node);
    client.confirm_select();
    for (int n = first; n != end; ++n) client.publish("", "q", std::to_string(n), persistent());
    client.wait_for_confirms();
    EXPECT_TRUE(client.take_refused().empty());
  }
  void expect_numbers(int node, int count) {
    Client client = connect(node);
    client.consume("q", "c");
    for (int n = 0; n != count; ++n) ASSERT_EQ(client.next_delivery().body, std::to_string(n));
    EXPECT_EQ(client.counts("q").messages, 0u);
  }
  void declare(int node, const amqp::Table& arguments = {}) {
    connect(node).declare("q", kDurable, arguments);
    for (int other = 0; other != kNodes; ++other) {
      Client client = connect(other);
      ASSERT_TRUE(becomes_true([&] { return client.queue_exists("q"); }));
    }
  }
  // The leader and the number of replicas, as the management link of AMQP 1.0 names them.
  std::string replicas_seen_from(int node) {
    const v10::Delivery answer = Amqp10Client(port(node)).manage("GET", "/queues/q");
    const amqp10::Value body = answer.sections().first_body, none;
    return std::string(body.find("leader").value_or(none).data()) + " of " +
           std::to_string(body.find("replicas").value_or(none).items().left());
  }

 private:
  static std::string host(int node) { return "127.0.0." + std::to_string(node + 1); }

  TemporaryDirectory directory_;
  ReservedPort links_;
  std::array<std::unique_ptr<LocalBroker>, kNodes> nodes_;
};

TEST_F(ThreeNodes, AClassicQueueIsUsedThroughTheOtherNodes) {
  declare(0);
  EXPECT_EQ(replicas_seen_from(1), "rabbit@127.0.0.1 of 1");
  publish(1, 0, 200);
  expect_numbers(2, 200);
}

TEST_F(ThreeNodes, AQuorumQueueKeepsItsMessagesWhileItsLeaderStopsAndReturns) {
  declare(0, {{"x-queue-type", amqp::Value::text("quorum")}});
  publish(1, 0, 100);
  EXPECT_EQ(replicas_seen_from(2), "rabbit@127.0.0.1 of 3");
  stop(0);
  publish(2, 100, 200);
  const std::string moved = replicas_seen_from(1);
  EXPECT_TRUE(moved == "rabbit@127.0.0.2 of 3" || moved == "rabbit@127.0.0.3 of 3") << moved;
  start(0);
  publish(0, 200, 300);
  expect_numbers(0, 300);
}

}  // namespace
}  // namespace coney::test
