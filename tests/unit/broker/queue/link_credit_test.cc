#include "broker/base/link_credit.h"

#include "tests/unit/broker/queue/link_ports.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

TEST(LinkCredit, AGrantThatCrossesTheAnswerToItsDrainBringsNoCredit) {
  LinkCredit queue{.sent = 3};
  EXPECT_TRUE(queue.take(LinkGrant{.limit = 10, .question = 1, .drain = true}));
  queue.answer(0);
  EXPECT_FALSE(queue.take(LinkGrant{.limit = 20, .question = 1, .drain = true}));
  EXPECT_EQ(queue.left(), 0U);
  EXPECT_FALSE(queue.is_asked());
  queue.take(LinkGrant{.limit = 20});
  EXPECT_EQ(queue.left(), 17U);
}

TEST(LinkCredit, AGrantThatCrossesTheAnswerToAnEchoCounts) {
  LinkCredit queue;
  queue.take(LinkGrant{.limit = 1, .question = 1});
  queue.answer(0);
  EXPECT_FALSE(queue.take(LinkGrant{.limit = 5, .question = 1}));
  EXPECT_EQ(queue.left(), 5U);
}

// ---- a queue without replicas ----

class LinkConsumersTest : public testing::Test {
 protected:
  void make(QueueSettings settings) {
    queue_ = std::make_unique<MessageQueue>(host_, journal_, Node::kQueue, queue_record("q"),
                                            std::make_shared<QueueSettings>(std::move(settings)));
  }
  void make_single_active() { make({.type = QueueType::kQuorum, .single_active_consumer = true}); }
  void publish(std::initializer_list<const char*> bodies) {
    for (const char* body : bodies) queue_->publish(queue_message(body), {}, {}, {});
  }
  void settle(TestLink& link, Settlement how) {
    queue_->settle(link.last().position, 1, how, false);
  }
  LinkNews news(TestLink& link) {
    while (std::exchange(host_.turn_ends, false)) queue_->end_turn();
    return link.news();
  }

  FakeHost host_;
  FakeJournal journal_;
  std::unique_ptr<MessageQueue> queue_ = std::make_unique<MessageQueue>(
      host_, journal_, Node::kQueue, queue_record("q"), plain_queue_settings());
  TestLink one_{host_, 1}, two_{host_, 2};
};

TEST_F(LinkConsumersTest, OnlyAHigherLimitGivesCredit) {
  publish({"a", "b", "c", "d"});
  one_.subscribe(*queue_);
  EXPECT_EQ(news(one_), LinkNews{});
  one_.allow(*queue_, 2);
  EXPECT_EQ(news(one_), (LinkNews{"a", "b"}));
  settle(one_, Settlement::kAcknowledge);
  one_.allow(*queue_, 2);
  EXPECT_EQ(news(one_), LinkNews{});
  one_.allow(*queue_, 3);
  EXPECT_EQ(news(one_), LinkNews{"c"});
}

TEST_F(LinkConsumersTest, ALowerLimitHoldsAtOnce) {
  one_.subscribe(*queue_);
  one_.allow(*queue_, 10);
  publish({"a"});
  one_.allow(*queue_, 0);
  publish({"b"});
  EXPECT_EQ(news(one_), LinkNews{"a"});
}

TEST_F(LinkConsumersTest, AnEchoKeepsTheCreditAndADrainVoidsIt) {
  publish({"a", "b", "c"});
  one_.subscribe(*queue_);
  one_.allow(*queue_, 1);
  one_.ask(*queue_, false);
  EXPECT_EQ(news(one_), (LinkNews{"a", "2 left"}));
  one_.allow(*queue_, 10);
  one_.ask(*queue_, true);
  EXPECT_EQ(news(one_), (LinkNews{"b", "c", "0 left"}));
  publish({"d"});
  EXPECT_EQ(news(one_), LinkNews{});
}

TEST_F(LinkConsumersTest, ADrainWaitsWhileTheConnectionIsFull) {
  publish({"a"});
  one_.subscribe(*queue_);
  one_.window->set_buffered(DeliveryWindow::kLimit);
  one_.allow(*queue_, 5);
  one_.ask(*queue_, true);
  EXPECT_EQ(news(one_), LinkNews{});
  one_.window->set_buffered(0);
  queue_->resume(one_.key);
  EXPECT_EQ(news(one_), (LinkNews{"a", "0 left"}));
}

TEST_F(LinkConsumersTest, APausedQueueAnswersADrain) {
  publish({"a"});
  queue_->call(PauseCall{true}, {});
  one_.subscribe(*queue_);
  one_.allow(*queue_, 5);
  one_.ask(*queue_, true);
  EXPECT_EQ(news(one_), LinkNews{"1 left"});
}

TEST_F(LinkConsumersTest, AClassicQueueShowsFailedDeliveriesOnlyToLinks) {
  publish({"a"});
  one_.subscribe(*queue_);
  one_.allow(*queue_, 3);
  news(one_);
  settle(one_, Settlement::kGiveBack);
  EXPECT_TRUE(one_.last().redelivered);
  EXPECT_EQ(one_.last().counts, DeliveryCounts{});
  settle(one_, Settlement::kRequeue);
  EXPECT_EQ(one_.last().counts, (DeliveryCounts{.returned = 1}));
  settle(one_, Settlement::kRequeue);
  const auto gate = std::make_shared<ConsumerGate>(
      ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()});
  queue_->call(SubscribeCall{two_.key, {.gate = gate}, nullptr}, {});
  queue_->resume(two_.key);
  EXPECT_EQ(two_.last().counts, DeliveryCounts{});
}

TEST_F(LinkConsumersTest, AWaitingConsumerOfAClassicQueueGetsItsAnswerAndNoNotice) {
  make({.single_active_consumer = true});
  publish({"a"});
  one_.subscribe(*queue_);
  two_.subscribe(*queue_);
  two_.allow(*queue_, 5);
  two_.ask(*queue_, true);
  EXPECT_EQ(news(two_), LinkNews{"1 left"});
}

TEST_F(LinkConsumersTest, AHigherPriorityBecomesActiveWhenTheMessagesAreSettled) {
  make_single_active();
  one_.subscribe(*queue_);
  one_.allow(*queue_, 5);
  EXPECT_EQ(news(one_), LinkNews{"active"});
  publish({"a"});
  two_.subscribe(*queue_, 9);
  two_.allow(*queue_, 5);
  publish({"b"});
  EXPECT_EQ(news(two_), LinkNews{"waiting"});
  settle(one_, Settlement::kAcknowledge);
  EXPECT_EQ(news(one_), (LinkNews{"a", "waiting"}));
  EXPECT_EQ(news(two_), (LinkNews{"b", "active"}));
}

TEST_F(LinkConsumersTest, TheActiveConsumerGoesOnIfItsSuccessorLeavesFirst) {
  make_single_active();
  one_.subscribe(*queue_);
  one_.allow(*queue_, 5);
  publish({"a"});
  two_.subscribe(*queue_, 9);
  publish({"b"});
  news(one_);
  queue_->call(CancelCall{two_.key}, {});
  EXPECT_EQ(news(one_), LinkNews{"b"});
}

TEST_F(LinkConsumersTest, ASuspendedConsumerGivesWayAndKeepsItsCredit) {
  make_single_active();
  for (TestLink* link : {&one_, &two_}) {
    link->subscribe(*queue_);
    link->allow(*queue_, 5);
    news(*link);
  }
  publish({"a"});
  one_.suspend(*queue_, true);
  settle(one_, Settlement::kGiveBack);
  EXPECT_EQ(news(one_), (LinkNews{"a", "waiting"}));
  EXPECT_EQ(news(two_), (LinkNews{"a", "active"}));
  queue_->call(CancelCall{two_.key}, {});
  publish({"b"});
  EXPECT_EQ(news(one_), LinkNews{});
  one_.suspend(*queue_, false);
  EXPECT_EQ(news(one_), (LinkNews{"b", "active"}));
}

// ---- replicas ----

class ReplicatedLinks : public QueueNodes {
 protected:
  Queue& at(std::size_t n) { return *node(n).queue; }
  void publish_all(std::size_t n, std::initializer_list<const char*> bodies) {
    for (const char* body : bodies) publish(n, body);
    run();
  }
  LinkNews news(TestLink& link) {
    run();
    return link.news();
  }
};

TEST_F(ReplicatedLinks, ANewLeaderDeliversTheRestOfTheCredit) {
  TestLink link(node(3).host, 1);
  link.subscribe(at(3));
  link.allow(at(3), 3);
  publish_all(2, {"a", "b"});
  EXPECT_EQ(news(link), (LinkNews{"a", "b"}));
  lose(1);
  wait(1000);
  publish_all(2, {"c", "d"});
  EXPECT_EQ(news(link), LinkNews{"c"});
}

TEST_F(ReplicatedLinks, ADeliveryThatIsLostWithItsLinkCostsNoCredit) {
  publish_all(1, {"a", "b"});
  TestLink link(node(3).host, 1);
  link.subscribe(at(3));
  run();
  link.allow(at(3), 1);
  step();
  step();
  ASSERT_FALSE(wire_.empty());
  wire_.clear();
  set_reachable(3, false);
  set_reachable(3, true);
  wait(1000);
  EXPECT_EQ(news(link), LinkNews{"a"});
}

TEST_F(ReplicatedLinks, ADrainWithoutALeaderSeesTheConfirmedMessagesOfTheNextOne) {
  TestLink link(node(3).host, 1);
  link.subscribe(at(3));
  publish_all(1, {"a", "b"});
  lose(1);
  link.allow(at(3), 10);
  link.ask(at(3), true);
  wait(2000);
  EXPECT_EQ(news(link), (LinkNews{"a", "b", "0 left"}));
}

TEST_F(ReplicatedLinks, ADrainReachesBeyondTheHorizonAndIntoPagedOutMessages) {
  constexpr std::uint32_t kCount = 3 * kChunkTargetMessages;
  node(1).journal.set_window(1000);
  for (std::uint32_t n = 0; n != kCount; ++n) {
    publish(1, "m");
    if (n % 256 == 255) run();
  }
  TestLink link(node(2).host, 1);
  link.subscribe(at(2));
  wait(3000);  // The group becomes quiescent.
  link.allow(at(2), kCount + 1);
  link.ask(at(2), true);
  const LinkNews all = news(link);
  ASSERT_EQ(all.size(), kCount + 1);
  EXPECT_EQ(all.back(), "0 left");
}

TEST_F(ReplicatedLinks, AnAnswerStaysBehindTheDeliveriesThatWaitInTheProxy) {
  publish_all(1, {"a"});
  TestLink link(node(2).host, 1);
  link.subscribe(at(2));
  link.window->set_buffered(DeliveryWindow::kLimit);
  link.allow(at(2), 5);
  link.ask(at(2), true);
  EXPECT_EQ(news(link), LinkNews{});
  link.window->set_buffered(0);
  at(2).resume(link.key);
  EXPECT_EQ(news(link), (LinkNews{"a", "0 left"}));
}

TEST_F(ReplicatedLinks, ASettlementDoesNotOvertakeALowerLimit) {
  publish_all(1, {"a"});
  TestLink link(node(2).host, 1);
  link.subscribe(at(2));
  link.allow(at(2), 5);
  EXPECT_EQ(news(link), LinkNews{"a"});
  link.allow(at(2), 1);
  at(2).settle(link.last().position, 1, Settlement::kGiveBack, false);
  EXPECT_EQ(news(link), LinkNews{});
}

TEST_F(ReplicatedLinks, ACrashFlagsOnlyTheMessagesNearTheCredit) {
  for (int n = 0; n != 100; ++n) publish(1, "m");
  TestLink link(node(3).host, 1);
  link.subscribe(at(3));
  link.allow(at(3), 2);
  run();
  lose(1);
  wait(1000);
  link.allow(at(3), 100);
  news(link);
  ASSERT_EQ(link.deliveries.size(), 100U);
  EXPECT_LE(std::ranges::count_if(link.deliveries, &DeliverMail::redelivered),
            DeliveryHorizon::kMargin + 2);
}

TEST_F(ReplicatedLinks, ALeaderThatKnowsNoLinkCreditCancelsTheConsumer) {
  TestLink link(node(3).host, 1);
  link.subscribe(at(3));
  run();
  node(3).links.older = {number(2)};
  transfer_to(2);
  EXPECT_EQ(node(3).host.cancelled, std::vector{link.key});
  EXPECT_EQ(ask(3, CountCall{}).consumers, 0U);
}

TEST_F(ReplicatedLinks, AQueueThatGetsReplicasKeepsCreditAndQuestion) {
  for (std::size_t n = 1; n <= kNodes; ++n) nodes_[n] = std::make_unique<Node>(n, wire_, 1);
  Node& home = node(1);
  auto plain = std::make_unique<MessageQueue>(home.host, home.journal, Node::kQueue,
                                              queue_record("q"), home.settings, Node::kStored);
  TestLink link(home.host, 1);
  link.subscribe(*plain);
  link.allow(*plain, 1);
  for (const char* body : {"a", "b", "c"}) plain->publish(queue_message(body), {}, {}, {});
  link.allow(*plain, 2);
  link.ask(*plain, true);
  home.put_proxy(MessageReplica::take_over(std::move(plain), home.place));
  for (const std::size_t other : {2, 3}) node(other).queue->bootstrap();
  wait(3000);
  EXPECT_EQ(news(link), (LinkNews{"a", "b", "1 left"}));
}

TEST_F(ReplicatedLinks, ARefusalNamesTheQueueAndItsLengthLimit) {
  configure([](QueueSettings& settings) {
    settings.max_length = 1;
    settings.overflow = Overflow::kRejectPublish;
  });
  publish_all(2, {"a", "b", "c", "d"});
  const ConfirmMail& last = node(2).host.confirms.back();
  EXPECT_FALSE(last.accepted);
  EXPECT_EQ(last.refusal, QueueRefusal::kFull);
  EXPECT_EQ(last.refused_by, Node::kQueue);
}

}  // namespace
}  // namespace coney::test
