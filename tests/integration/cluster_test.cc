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

 private:
  static std::string host(int node) { return "127.0.0." + std::to_string(node + 1); }

  TemporaryDirectory directory_;
  ReservedPort links_;
  std::array<std::unique_ptr<LocalBroker>, kNodes> nodes_;
};

TEST_F(ThreeNodes, AClassicQueueIsUsedThroughTheOtherNodes) {
  declare(0);
  publish(1, 0, 200);
  expect_numbers(2, 200);
}

TEST_F(ThreeNodes, AQuorumQueueKeepsItsMessagesWhileItsLeaderStopsAndReturns) {
  declare(0, {{"x-queue-type", amqp::Value::text("quorum")}});
  publish(1, 0, 100);
  stop(0);
  publish(2, 100, 200);
  start(0);
  publish(0, 200, 300);
  expect_numbers(0, 300);
}

TEST_F(ThreeNodes, TheManagementLinkNamesTheLeaderThroughEveryNode) {
  const auto describe = [this](int node, std::string_view method, const v10::Entries& fields = {}) {
    const v10::Delivery answer = Amqp10Client(port(node)).manage(method, "/queues/q", fields);
    const amqp10::Value body = answer.sections().first_body;
    const auto entry = [&body](const char* key) {
      return body.find(key).value_or(amqp10::Value());
    };
    return std::string(entry("leader").data()) + " of " +
           std::to_string(entry("replicas").items().left());
  };
  const v10::Entries quorum{
      {"arguments", v10::string_map({{"x-queue-type", std::string("quorum")}})}};
  EXPECT_EQ(describe(1, "PUT", quorum), "rabbit@127.0.0.2 of 3");
  EXPECT_EQ(describe(2, "GET"), "rabbit@127.0.0.2 of 3");
  EXPECT_EQ(describe(0, "PUT", quorum), "rabbit@127.0.0.2 of 3");
  stop(1);
  const std::string moved = describe(0, "GET");
  EXPECT_TRUE(moved == "rabbit@127.0.0.1 of 3" || moved == "rabbit@127.0.0.3 of 3") << moved;
}

}  // namespace
}  // namespace coney::test
