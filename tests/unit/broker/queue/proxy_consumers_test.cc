// Deliveries and settlements through the proxies of a replicated queue.

#include "broker/queue/replicated/queue_proxy.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using ProxyConsumersTest = QueueNodes;

TEST_F(ProxyConsumersTest, ConsumersKeepMessagesThatTheNewLeaderHadPagedOut) {
  constexpr std::uint32_t kCount = 4 * kChunkTargetMessages;
  node(2).journal.set_window(1000);
  consume(3, kCount);
  for (std::uint32_t n = 0; n != kCount; ++n) {
    publish(1, "m");
    if (n % 64 == 63) run();
  }
  ASSERT_EQ(delivered(3).size(), kCount);
  transfer_to(2);
  const QueueAnswer counts = ask(3, CountCall{});
  EXPECT_EQ(counts.messages, 0U);
  EXPECT_EQ(delivered(3).size(), kCount);
}

class MessageOfTheConsumersNode : public QueueNodes {
 protected:
  // Until all is done: how many messages the leader has sent to fronts.
  int messages_sent() {
    int count = 0;
    while (step()) {
      for (const OnItsWay& each : wire_) {
        const auto* said = std::get_if<LeaderMessage>(&each.message);
        count += said && std::holds_alternative<DeliveryNotice>(said->what) ? 1 : 0;
      }
    }
    return count;
  }
};

TEST_F(MessageOfTheConsumersNode, DoesNotTravelBack) {
  consume(2);
  for (const char* body : {"a", "b"}) publish(2, body);
  publish(3, "c");
  EXPECT_EQ(messages_sent(), 1);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(confirmed(2), 2U);
}

TEST_F(MessageOfTheConsumersNode, IsSentWhenItWasConfirmedBefore) {
  consume(2, 1);
  for (const char* body : {"a", "b"}) publish(2, body);
  EXPECT_EQ(messages_sent(), 0);
  node(2).queue->settle(node(2).host.delivered[0].position, 1, Settlement::kAcknowledge, false);
  EXPECT_EQ(messages_sent(), 1);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b"}));
}

TEST_F(MessageOfTheConsumersNode, IsSentToAnOlderNode) {
  change_links(2, false);
  node(2).queue->link_changed(number(1), false);
  change_links(2, true);
  while (step()) {
    for (OnItsWay& each : wire_) {
      auto* asked = std::get_if<ProxyMessage>(&each.message);
      auto* attach = asked ? std::get_if<AttachRequest>(&asked->what) : nullptr;
      if (attach) attach->takes_own = false;
    }
  }
  consume(2);
  publish(2, "a");
  EXPECT_EQ(messages_sent(), 1);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a"}));
}

TEST_F(ProxyConsumersTest, MessagesThatAreDeliveredTogetherKeepTheirOwnMarks) {
  for (const char* body : {"a", "b", "c", "d"}) publish(1, body);
  run();
  const QueuePosition first = ask(2, GetCall{}).delivery->position;
  ask(2, GetCall{});
  node(2).queue->settle(first, 2, Settlement::kRequeue, false);
  run();
  consume(3);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a again", "b again", "c", "d"}));
}

// It has no room: "a" waits at its node, and "b" is on its way there.
class ConsumerWithoutAcks : public QueueNodes {
 protected:
  void begin(bool cancel_on_failover) {
    ConsumerOptions its = options(0);
    its.no_ack = true;
    its.cancel_on_failover = cancel_on_failover;
    its.gate->window->set_buffered(DeliveryWindow::kLimit);
    ask(2, SubscribeCall{kKey, its, nullptr});
    node(2).queue->resume(kKey);
    publish(1, "a");
    run();
    publish(1, "b");
    while (confirmed(1) != 2) step();
  }
  static constexpr ConsumerKey kKey{kClient, 1, 1};
};

TEST_F(ConsumerWithoutAcks, GetsAllThatTheQueueHasLetGoBeforeItsCancelIsAnswered) {
  begin(false);
  std::vector<std::string> before;
  node(2).queue->call(CancelCall{kKey}, {.then = [&](const auto&) { before = delivered(2); }});
  run();
  EXPECT_EQ(before, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(ask(2, CountCall{}).consumers, 0U);
}

TEST_F(ConsumerWithoutAcks, IsUnknownToTheNextLeaderOnceItHasCancelled) {
  begin(false);
  run();
  lose(1);
  node(2).queue->call(CancelCall{kKey}, {});
  publish(3, "c");
  wait(1000);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(ConsumerWithoutAcks, GetsWhatHasWaitedWhenAFailoverCancelsIt) {
  begin(true);
  run();
  lose(1);
  wait(1000);
  EXPECT_EQ(node(2).host.cancelled, std::vector{kKey});
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b"}));
}

TEST_F(ProxyConsumersTest, NoConsumerIsLeftOfOneThatWasToldSo) {
  lose(2);
  lose(3);
  wait(3000);
  consume(1);
  wait(61'000);
  for (const std::size_t n : {2, 3}) {
    node(n).is_up = true;
    change_links(n, true);
  }
  wait(3000);
  publish(2, "a");
  run();
  EXPECT_EQ(ask(2, CountCall{}).consumers, 0U);
  EXPECT_EQ(ask(2, CountCall{}).messages, 1U);
}

TEST_F(ProxyConsumersTest, ConsumersKeepWhatTheyHaveAndGoOnWithTheNextLeader) {
  for (const char* body : {"a", "b", "c"}) publish(2, body);
  consume(3, 2);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b"}));
  lose(1);
  wait(1000);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b"}));
  node(3).queue->settle(node(3).host.delivered[0].position, 2, Settlement::kAcknowledge, false);
  run();
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b", "c again"}));
  publish(2, "d");
  run();
  EXPECT_EQ(delivered(3).back(), "d");
}

TEST_F(ProxyConsumersTest, TheSingleActiveConsumerStaysTheSameWhoeverLeads) {
  for (const std::size_t active : {2, 3}) {
    for (std::size_t n = 1; n <= kNodes; ++n) {
      nodes_[n] = std::make_unique<Node>(n, wire_, kNodes, true);
    }
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->bootstrap();
    run();
    consume(active);
    consume(5 - active);
    publish(1, "a");
    run();
    lose(1);
    wait(1000);
    publish(2, "b");
    run();
    EXPECT_EQ(delivered(active), (std::vector<std::string>{"a", "b"}));
    EXPECT_TRUE(delivered(5 - active).empty());
  }
}

TEST_F(ProxyConsumersTest, ASingleActiveConsumerWithRedeliveredMessagesStaysUnderANewLeader) {
  for (std::size_t n = 1; n <= kNodes; ++n) {
    nodes_[n] = std::make_unique<Node>(n, wire_, kNodes, true);
  }
  for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->bootstrap();
  run();
  consume(2);
  consume(3, 1);
  publish(1, "a");
  publish(1, "b");
  run();
  ask(2, CancelCall{{kClient, 1, 1}, Outstanding::kReturned});
  node(2).queue->settle(node(2).host.delivered.at(0).position, 2, Settlement::kRequeue, false);
  node(2).host.delivered.clear();
  consume(2);
  transfer_to(2);
  acknowledge(3, 0);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a again", "b again"}));
  EXPECT_TRUE(delivered(2).empty());
}

TEST_F(ProxyConsumersTest, ALeaderThatWasPausedDeliversNothingOnItsOldLease) {
  consume(1, 1);
  publish(1, "a");
  publish(1, "b");
  run();
  lose(1);
  wait(4000);
  node(1).is_up = true;
  acknowledge(1, 0);
  EXPECT_EQ(delivered(1), std::vector<std::string>{"a"});
}

TEST_F(ProxyConsumersTest, ASingleActiveConsumerThatComesBackWaitsForItsTurn) {
  for (std::size_t n = 1; n <= kNodes; ++n) {
    nodes_[n] = std::make_unique<Node>(n, wire_, kNodes, true);
  }
  for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->bootstrap();
  run();
  consume(2);
  consume(3);
  publish(1, "a");
  run();
  set_reachable(2, false);
  set_reachable(2, true);
  publish(1, "b");
  run();
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a again", "b"}));
}

TEST_F(ProxyConsumersTest, ConsumersOfANodeThatIsGoneGiveBackWhatTheyHad) {
  publish(1, "a");
  consume(3);
  EXPECT_EQ(ask(1, CountCall{}).messages, 0U);
  lose(3);
  run();
  EXPECT_EQ(ask(2, CountCall{}).messages, 1U);
}

TEST_F(ProxyConsumersTest, AConsumerKeepsWhatItHoldsAndGoesOnWhenItsLinkIsBack) {
  for (const char* body : {"a", "b", "c"}) publish(1, body);
  consume(3, 2);
  set_reachable(3, false);
  acknowledge(3, 0);
  set_reachable(3, true);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b", "c"}));
  acknowledge(3, 1);
  acknowledge(3, 2);
  const QueueGauges gauges = node(1).queue->report().gauges;
  EXPECT_EQ(gauges.messages_ready + gauges.messages_unacknowledged, 0U);
}

TEST_F(ProxyConsumersTest, AConsumerWhoseLinkIsBackCannotSettleWhatAnotherHasGot) {
  for (const char* body : {"a", "b", "c"}) publish(1, body);
  consume(3, 2);
  set_reachable(3, false);
  consume(2, 1);
  set_reachable(3, true);
  acknowledge(3, 0);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a again"}));
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(node(1).queue->report().gauges.messages_unacknowledged, 3U);
}

TEST_F(ProxyConsumersTest, AnUnseenMessageIsFlaggedOnlyWhenItComesAfterALaterOne) {
  for (const char* body : {"a", "b", "c", "d"}) publish(1, body);
  consume(3, 1);
  consume(2, 1);
  const QueuePosition c = ask(1, GetCall{}).delivery->position;
  node(1).queue->settle(c, 1, Settlement::kReturnUnseen, false);
  run();
  node(3).queue->call(CancelCall{{kClient, 1, 1}}, {});
  node(3).queue->settle(node(3).host.delivered[0].position, 1, Settlement::kReturnUnseen, false);
  run();
  acknowledge(2, 0);
  acknowledge(2, 1);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"b", "a again", "c"}));
}

TEST_F(ProxyConsumersTest, AnUnseenMessageIsFlaggedWhenItReturnsTogetherWithALaterSeenOne) {
  consume(3);
  consume(2);
  for (const char* body : {"a", "b"}) publish(1, body);
  run();
  ask(2, CancelCall{{kClient, 1, 1}});
  node(2).queue->settle(node(2).host.delivered.at(0).position, 1, Settlement::kRequeue, false);
  run();
  publish(1, "c");
  run();
  ASSERT_EQ(delivered(3), (std::vector<std::string>{"a", "b again", "c"}));
  ask(3, CancelCall{{kClient, 1, 1}});
  node(3).queue->settle(node(3).host.delivered.at(0).position, 3, Settlement::kReturnUnseen, false);
  run();
  consume(1);
  EXPECT_EQ(delivered(1), (std::vector<std::string>{"a again", "b again", "c"}));
}

TEST_F(ProxyConsumersTest, UnseenMessagesKeepTheirOrderHoweverTheyReturn) {
  for (const char* body : {"a", "b", "c", "d"}) publish(1, body);
  consume(3);
  ask(3, CancelCall{{kClient, 1, 1}});
  for (const std::size_t delivery : {3, 0, 2, 1}) {
    const QueuePosition position = node(3).host.delivered.at(delivery).position;
    node(3).queue->settle(position, 1, Settlement::kReturnUnseen, false);
    run();
  }
  consume(2);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b", "c", "d"}));
}

class GetThatWaits : public ProxyConsumersTest {
 protected:
  // The get waits for the publishes in front of it, which the leader cannot commit yet.
  GetThatWaits() {
    held_raft_.emplace();
    for (const char* body : {"a", "b"}) publish(1, body);
    run();
    node(3).queue->call(GetCall{}, {.then = [this](QueueAnswer got) { answer_ = std::move(got); }});
    run();
  }
  std::uint64_t unacknowledged() { return node(1).queue->report().gauges.messages_unacknowledged; }

  std::optional<QueueAnswer> answer_;
};

TEST_F(GetThatWaits, TakesOneMessageWhenItsNodeAttachesAgain) {
  set_reachable(3, false);
  set_reachable(3, true);
  ASSERT_FALSE(answer_);
  wire_ = *std::exchange(held_raft_, std::nullopt);
  run();
  ASSERT_TRUE(answer_);
  ASSERT_TRUE(answer_->delivery);
  EXPECT_EQ(unacknowledged(), 1U);
}

TEST_F(ProxyConsumersTest, AMessageReturnsWhenItsGetHasTimedOut) {
  publish(1, "a");
  run();
  QueueStatus status = QueueStatus::kOk;
  node(3).queue->call(GetCall{}, {.then = [&](const QueueAnswer& got) { status = got.status; }});
  turn(node(3));
  const std::deque<OnItsWay> late = std::exchange(wire_, {});
  wait(60'000);
  EXPECT_EQ(status, QueueStatus::kNoLeader);
  wire_ = late;
  wait(1000);
  consume(2);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a"}));
}

TEST_F(ProxyConsumersTest, AMessageWithATtlOfZeroReachesAWaitingConsumerAfterASlowCommit) {
  configure([](QueueSettings& settings) { settings.message_ttl = 0; });
  consume(2, 1);
  for (const char* body : {"a", "b"}) publish(1, body);
  do {
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).host.time += 5;
  } while (step());
  acknowledge(2, 0);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a"}));
}

// The consumer of node 2 has a message, which a transaction is to acknowledge.
class AckInATransaction : public QueueNodes {
 protected:
  AckInATransaction() {
    publish(2, "a");
    consume(2);
    run();
  }
  void commit() {
    const QueuePosition position = node(2).host.delivered.at(0).position;
    const auto then = [this](const QueueAnswer& answer) { status_ = answer.status; };
    if (const auto answer = node(2).queue->call(FlushCall{{position}}, {.then = then}))
      then(*answer);
    node(2).queue->settle(position, 1, Settlement::kAcknowledge, false);
  }
  void cut_off_until_node_3_has_the_message() {
    set_reachable(2, false);
    consume(3);
    run();
    ASSERT_EQ(delivered(3).size(), 1U);
  }
  void come_back() {
    set_reachable(2, true);
    wait(1000);
  }

  std::optional<QueueStatus> status_;
};

TEST_F(AckInATransaction, FailsIfTheTagOfAnEarlierDeliveryRequeuesTheMessageFirst) {
  const QueuePosition position = node(2).host.delivered.at(0).position;
  const auto then = [this](const QueueAnswer& answer) { status_ = answer.status; };
  node(2).queue->call(FlushCall{{position}}, {.then = then});
  node(2).queue->settle(position, 1, Settlement::kRequeue, false);
  node(2).queue->settle(position, 1, Settlement::kAcknowledge, false);
  run();
  EXPECT_EQ(status_, QueueStatus::kTakenBack);
}

TEST_F(AckInATransaction, IsAnsweredWhenTheNextLeaderHasCommittedIt) {
  lose(1);
  commit();
  EXPECT_EQ(status_, std::nullopt);
  wait(1000);
  EXPECT_EQ(status_, QueueStatus::kOk);
}

TEST_F(AckInATransaction, FailsWhenTheMessageWasGivenToAnotherConsumerBefore) {
  cut_off_until_node_3_has_the_message();
  come_back();
  commit();
  EXPECT_EQ(status_, QueueStatus::kTakenBack);
}

TEST_F(AckInATransaction, FailsWhenItReachesTheLeaderTooLate) {
  cut_off_until_node_3_has_the_message();
  commit();
  come_back();
  EXPECT_EQ(status_, QueueStatus::kTakenBack);
}

TEST_F(AckInATransaction, SucceedsWhenOnlyItsAnswerWasLost) {
  commit();
  while (step()) {
    std::erase_if(wire_, [](const OnItsWay& each) {
      const auto* said = std::get_if<LeaderMessage>(&each.message);
      return said && std::holds_alternative<SettleAnswer>(said->what);
    });
  }
  ASSERT_EQ(status_, std::nullopt);
  lose(1);
  wait(1000);
  EXPECT_EQ(status_, QueueStatus::kOk);
}

}  // namespace
}  // namespace coney::test
