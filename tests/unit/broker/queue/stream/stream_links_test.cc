#include "tests/unit/broker/queue/link_ports.h"
#include "tests/unit/broker/queue/queue_nodes.h"
#include "tests/unit/broker/queue/stream/stream_fixture.h"

namespace coney::test {
namespace {

// Wants the body "yes", and spends one unit of work on each message.
class WantsYes final : public MessageFilter {
 public:
  explicit WantsYes(int& looks) : looks_(looks) {}
  bool matches(const Message& message, std::uint64_t /*now*/, std::uint64_t& work) override {
    ++looks_;
    ++work;
    return message.body() == "yes";
  }

 private:
  int& looks_;
};

// Each turn has work for so many messages.
class StreamScans : public StreamFixture, public testing::Test {
 protected:
  static constexpr int kPerTurn = 10;

  void notify(const ConsumerKey& key, const LinkNotice& notice) override {
    log.push_back(std::to_string(key.number) + ":" + std::to_string(notice.available) + " left");
  }
  bool may_scan() override { return spent_ < kPerTurn; }
  void count_scan(std::uint64_t /*work*/) override { ++spent_; }
  void scan_later() override { EXPECT_FALSE(std::exchange(wants_scan_, true)); }

  void attach(ConsumerNumber number, const LinkGrant& grant) {
    const ConsumerKey key = consumer_key(number);
    core.subscribe(key, {.has_link_credit = true}, {{StreamStart::Kind::kFirst}, {}});
    core.begin_link(key, {}, std::make_unique<WantsYes>(looks_[number]), core.committed());
    core.resume(key);
    core.grant(key, grant, core.committed());
    core.use_grants();
  }
  void publish_many(int count, const std::string& body) {
    for (int n = 0; n != count; ++n) publish(body);
  }
  bool next_turn() {
    spent_ = 0;
    if (!std::exchange(wants_scan_, false)) return false;
    core.scan();
    return true;
  }

  int spent_ = 0;
  bool wants_scan_ = false;
  std::map<ConsumerNumber, int> looks_;
};

TEST_F(StreamScans, AScanGoesOnInLaterTurnsAndSkippedMessagesCostNoCredit) {
  publish_many(25, "no");
  seal();
  publish_many(25, "no");
  publish_many(3, "yes");
  attach(1, {.limit = 2, .question = 1, .drain = true});
  EXPECT_EQ(looks_[1], kPerTurn);
  EXPECT_EQ(deliveries(), Log{});
  while (next_turn()) {
  }
  EXPECT_EQ(deliveries(), (Log{"1:yes", "1:yes", "1:1 left"}));
  EXPECT_EQ(looks_[1], 52);
}

TEST_F(StreamScans, ConsumersShareTheWorkOfATurnInRotation) {
  publish_many(100, "no");
  for (const ConsumerNumber number : {1, 2, 3}) attach(number, {.limit = 1});
  for (int turn = 0; turn != 6; ++turn) next_turn();
  EXPECT_EQ(looks_, (std::map<ConsumerNumber, int>{{1, 30}, {2, 20}, {3, 20}}));
}

TEST_F(StreamScans, ADrainDoesNotChaseAPublisherThatIsFasterThanTheFilter) {
  publish_many(30, "no");
  attach(1, {.limit = 1, .question = 1, .drain = true});
  for (int turn = 0; turn != 2; ++turn) {
    publish_many(50, "no");
    next_turn();
  }
  EXPECT_EQ(deliveries(), Log{"1:100 left"});
}

TEST_F(StreamScans, ADrainWaitsForAPageOnDisk) {
  publish("yes");
  const ChunkNumber chunk = seal(false);
  attach(1, {.limit = 5, .question = 1, .drain = true});
  EXPECT_EQ(deliveries(), Log{});
  arrive(chunk);
  EXPECT_EQ(deliveries(), (Log{"1:yes", "1:0 left"}));
}

TEST(StreamLinksWithoutReplicas, ADrainWaitsForAConfirmedMessageBehindAFailedWrite) {
  std::deque<OnItsWay> wire;
  Node node(1, wire, 1, false, QueueType::kStream);
  StreamQueue stream(node.host, node.journal, node.pages, Node::kQueue, queue_record("q"),
                     node.settings, Node::kStored);
  for (const bool is_written : {false, true}) {
    stream.publish(queue_message(is_written ? "confirmed" : "refused"), {}, {}, {});
    node.journal.submit();
    stream.logged(is_written);
  }
  TestLink link(node.host, 1);
  link.subscribe(stream, 0, StreamReading{{StreamStart::Kind::kFirst}, {}});
  link.allow(stream, 5);
  link.ask(stream, true);
  stream.end_turn();
  EXPECT_EQ(link.news(), LinkNews{});
  stream.retry_disk();
  node.journal.submit();
  stream.logged(true);
  EXPECT_EQ(link.news(), (LinkNews{"refused", "confirmed", "0 left"}));
}

class ReplicatedStreamLinks : public QueueNodes {
 protected:
  ReplicatedStreamLinks() : QueueNodes(QueueType::kStream) {
    for (const char* body : {"a", "b", "c", "d"}) publish(1, body);
    run();
  }
  LinkNews news() {
    run();
    return link_.news();
  }

  Queue& proxy_ = *node(3).queue;
  TestLink link_{node(3).host, 1};
};

TEST_F(ReplicatedStreamLinks, SettlingGivesNoCreditAndANewLeaderGoesOnWithTheRest) {
  link_.subscribe(proxy_, 0, StreamReading{{StreamStart::Kind::kFirst}, {}});
  link_.allow(proxy_, 1);
  EXPECT_EQ(news(), LinkNews{"a"});
  proxy_.credit(link_.key, 1);
  link_.ask(proxy_, false);
  EXPECT_EQ(news(), LinkNews{"3 left"});
  lose(1);
  link_.allow(proxy_, 3);
  link_.ask(proxy_, true);
  wait(2000);
  EXPECT_EQ(news(), (LinkNews{"b", "c", "1 left"}));
}

TEST_F(ReplicatedStreamLinks, AMalformedFilterMakesNoConsumer) {
  link_.subscribe(proxy_, 0, StreamReading{{StreamStart::Kind::kFirst}, {}, "\xff"});
  link_.allow(proxy_, 1);
  EXPECT_EQ(news(), LinkNews{});
  EXPECT_EQ(ask(3, CountCall{}).consumers, 0U);
}

}  // namespace
}  // namespace coney::test
