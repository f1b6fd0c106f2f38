#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class ReplicatedStreamTest : public QueueNodes {
 protected:
  using Kind = StreamStart::Kind;
  static constexpr ConsumerKey kReader{kClient, 1, 1};

  ReplicatedStreamTest() : QueueNodes(QueueType::kStream) {}

  void publish_all(std::size_t at, const std::vector<std::string>& bodies) {
    for (const std::string& body : bodies) publish(at, body);
    run();
  }
  void read(std::size_t at, StreamStart start, std::uint32_t prefetch = 100) {
    auto reading = std::make_unique<const StreamReading>(StreamReading{start, {}});
    node(at).queue->call(SubscribeCall{kReader, options(prefetch), std::move(reading)},
                         {.then = [](const auto&) {}});
    run();
    node(at).queue->resume(kReader);
    run();
  }
  void settle(std::size_t at, std::uint64_t count) {
    node(at).queue->credit(kReader, count);
    run();
  }
  // "0:a": message a at offset 0.
  std::vector<std::string> got(std::size_t at) {
    std::vector<std::string> messages;
    for (const DeliverMail& mail : node(at).host.delivered) {
      messages.push_back(std::to_string(mail.position) + ":" +
                         std::string(mail.messages.front()->body()));
    }
    return messages;
  }
  using Log = std::vector<std::string>;
};

TEST_F(ReplicatedStreamTest, AllNodesHaveTheSameMessagesUnderTheSameOffsets) {
  publish_all(2, {"a", "b"});
  publish_all(3, {"c"});
  EXPECT_EQ(confirmed(2), 2U);
  lose(1);
  wait(1000);
  publish_all(2, {"d"});
  for (const std::size_t at : {2, 3}) {
    read(at, {Kind::kFirst});
    EXPECT_EQ(got(at), (Log{"0:a", "1:b", "2:c", "3:d"}));
  }
}

TEST_F(ReplicatedStreamTest, AReaderGoesOnWhereItWasWhenAnotherNodeLeads) {
  publish_all(1, {"a", "b", "c"});
  read(3, {Kind::kFirst}, 2);
  EXPECT_EQ(got(3), (Log{"0:a", "1:b"}));
  lose(1);
  wait(1000);
  EXPECT_EQ(got(3), (Log{"0:a", "1:b"}));
  settle(3, 2);
  publish_all(2, {"d"});
  EXPECT_EQ(got(3), (Log{"0:a", "1:b", "2:c", "3:d"}));
}

TEST_F(ReplicatedStreamTest, WhoReadsWhatComesNextGetsItAllAlsoWhenTheLeaderIsLostBefore) {
  publish_all(1, {"a"});
  read(3, {Kind::kNext});
  publish(2, "b");
  turn(node(2));  // it has left, and arrives nowhere
  lose(1);
  wire_.clear();
  wait(1000);
  EXPECT_EQ(got(3), (Log{"1:b"}));
  EXPECT_EQ(confirmed(2), 1U);
}

TEST_F(ReplicatedStreamTest, AReaderGetsNothingTwiceWhenItsProxyHasToAskAgain) {
  publish_all(1, {"a", "b"});
  read(3, {Kind::kFirst});
  set_reachable(3, false);
  set_reachable(3, true);
  publish_all(1, {"c"});
  EXPECT_EQ(got(3), (Log{"0:a", "1:b", "2:c"}));
}

TEST_F(ReplicatedStreamTest, AMemberThatLacksMuchGetsThatAndKeepsWhatItHas) {
  const std::string large(100'000, 'x');
  publish_all(1, {"a", "b"});
  lose(3);
  for (int n = 0; n != 120; ++n) publish_all(1, {large});
  node(3).is_up = true;
  change_links(3, true);
  wait(5000);
  EXPECT_EQ(ask(1, TransferCall{number(3)}).status, QueueStatus::kOk);
  wait(1000);
  lose(1);
  wait(1000);
  read(2, {Kind::kOffset, 1}, 2);
  EXPECT_EQ(got(2), (Log{"1:b", "2:" + large}));
  EXPECT_EQ(ask(3, CountCall{}).messages, 122U);
}

TEST_F(ReplicatedStreamTest, AStreamInUseGoesOnWithItsReadersWhenOthersGetIt) {
  for (std::size_t n = 1; n <= kNodes; ++n) {
    nodes_[n] = std::make_unique<Node>(n, wire_, 1, false, QueueType::kStream);
  }
  Node& home = node(1);
  const auto plain_publish = [](Queue& queue, std::string_view body) {
    queue.publish(queue_message(body), {}, {}, {});
  };
  auto plain = std::make_unique<StreamQueue>(home.host, home.journal, home.pages, Node::kQueue,
                                             queue_record("q"), home.settings, Node::kStored);
  for (const char* body : {"a", "b", "c"}) plain_publish(*plain, body);
  home.journal.submit();
  plain->logged(true);
  auto reading = std::make_unique<const StreamReading>(StreamReading{{Kind::kFirst}, {}});
  plain->call(SubscribeCall{kReader, options(2), std::move(reading)}, {});
  plain->resume(kReader);
  EXPECT_EQ(got(1), (Log{"0:a", "1:b"}));

  plain_publish(*plain, "d");
  EXPECT_FALSE(plain->may_be_replicated());  // it is not on disk yet
  home.journal.submit();
  plain->logged(true);
  ASSERT_TRUE(plain->may_be_replicated());
  home.put_proxy(StreamQueue::take_over(std::move(plain), home.place));
  for (const std::size_t other : {2, 3}) node(other).queue->bootstrap();
  wait(3000);
  EXPECT_EQ(got(1), (Log{"0:a", "1:b"}));
  settle(1, 1);
  EXPECT_EQ(got(1), (Log{"0:a", "1:b", "2:c"}));
  publish_all(2, {"e"});
  lose(1);
  wait(1000);
  read(3, {Kind::kFirst});
  EXPECT_EQ(got(3), (Log{"0:a", "1:b", "2:c", "3:d", "4:e"}));
}

TEST_F(ReplicatedStreamTest, ReadersStopWithTheirNode) {
  publish_all(1, {"a"});
  read(2, {Kind::kFirst});
  EXPECT_EQ(ask(3, CountCall{}).consumers, 1U);
  lose(2);
  run();
  EXPECT_EQ(ask(3, CountCall{}).consumers, 0U);
}

}  // namespace
}  // namespace coney::test
