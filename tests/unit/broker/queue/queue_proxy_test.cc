#include "broker/queue/replicated/queue_proxy.h"

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using QueueProxyTest = QueueNodes;

TEST_F(QueueProxyTest, MessagesAreConfirmedAndDeliveredWhereverTheClientsAre) {
  publish(2, "a");
  publish(2, "b");
  EXPECT_EQ(confirmed(2), 0U);
  run();
  EXPECT_EQ(confirmed(2), 2U);
  consume(3);
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"a", "b"}));
}

TEST_F(QueueProxyTest, ALengthIsUnknownUntilTheLeaderHasReportedIt) {
  publish(1, "a");
  run();
  EXPECT_EQ(node(2).queue->report().gauges.leader, number(1));
  EXPECT_TRUE(node(2).queue->report().gauges.restoring);
  EXPECT_FALSE(node(1).queue->report().gauges.restoring);
  run();
  EXPECT_FALSE(node(2).queue->report().gauges.restoring);
  EXPECT_EQ(node(2).queue->report().gauges.messages_ready, 1U);
}

TEST_F(QueueProxyTest, ConsumersKeepMessagesThatTheNewLeaderHadPagedOut) {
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

TEST(ProxyOfASingleReplica, AsksWhoLeads) {
  std::deque<OnItsWay> wire;
  Node node(2, wire);
  QueueProxy proxy(node.host, node.journal, Node::kQueue, queue_record("q"), node.settings,
                   Node::kStored, {&node.links, {member(1)}, 1}, {});
  proxy.bootstrap();
  EXPECT_EQ(std::ranges::count(wire, number(1), &OnItsWay::to), 1);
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

TEST_F(QueueProxyTest, MessagesThatAreDeliveredTogetherKeepTheirOwnMarks) {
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

TEST_F(QueueProxyTest, NothingIsConfirmedWithoutAMajority) {
  lose(2);
  lose(3);
  publish(1, "a");
  wait(500);
  EXPECT_EQ(confirmed(1), 0U);
}

TEST_F(QueueProxyTest, ACallThatHasWaitedElsewhereTimesOutSooner) {
  lose(2);
  lose(3);
  wait(3000);
  std::optional<QueueStatus> status;
  node(1).queue->call(CountCall{}, {.then = [&](const QueueAnswer& got) { status = got.status; },
                                    .waits_since = node(1).host.now() - std::chrono::seconds(50)});
  wait(4000);
  EXPECT_FALSE(status);
  wait(2000);
  EXPECT_EQ(status, QueueStatus::kNoLeader);
}

TEST_F(QueueProxyTest, EveryCallIsAnsweredWithinAMinuteWithoutAMajority) {
  lose(2);
  lose(3);
  wait(3000);
  int answered = 0;
  const auto then = [&answered](const QueueAnswer& answer) {
    EXPECT_EQ(answer.status, QueueStatus::kNoLeader);
    ++answered;
  };
  node(1).queue->call(CountCall{}, {.then = then});
  node(1).queue->call(GetCall{}, {.then = then});
  node(1).queue->call(PurgeCall{}, {.then = then});
  node(1).queue->call(StatusCall{}, {.then = then});
  node(1).queue->call(DeleteCall{}, {.then = then});
  node(1).queue->call(CancelCall{}, {.then = then});
  wait(5000);
  EXPECT_EQ(answered, 3);
  wait(49'000);
  EXPECT_EQ(answered, 3);
  wait(2000);
  EXPECT_EQ(answered, 6);
  EXPECT_EQ(node(1).queue->report().gauges.leader, NodeNumber{});
}

TEST_F(QueueProxyTest, OldLogFilesStayWhileTheGroupCouldNotBeWrittenAgain) {
  Node& full = node(2);
  // As the shard does it: is the log told that its first epoch may go, with nothing written for
  // that?
  const auto lets_go_for_nothing = [&full] {
    bool has_moved = true;
    full.queue->disk().visit_tenants(
        [&](DiskTenant& each) { has_moved &= each.has_moved_out(LogEpoch{1}); });
    if (has_moved)
      full.queue->disk().visit_tenants(
          [](DiskTenant& each) { each.moved_out(LogEpoch{1}, false); });
    return has_moved && !full.journal.submit();
  };
  full.journal.begin_epoch(LogEpoch{5});
  ASSERT_FALSE(lets_go_for_nothing());
  full.queue->disk().logged(false);
  EXPECT_FALSE(lets_go_for_nothing());
  full.queue->disk().retry_disk();
  run();
  EXPECT_TRUE(lets_go_for_nothing());
}

TEST_F(QueueProxyTest, NoConsumerIsLeftOfOneThatWasToldSo) {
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

TEST_F(QueueProxyTest, WhatWasOnItsWayIsStoredOnceWhenTheLeaderIsGone) {
  publish(2, "a");
  run();
  publish(2, "b");
  turn(node(2));  // it has left, and arrives nowhere
  lose(1);
  wire_.clear();
  wait(1000);
  EXPECT_EQ(confirmed(2), 2U);
  EXPECT_EQ(ask(3, CountCall{}).messages, 2U);
}

TEST_F(QueueProxyTest, ConsumersKeepWhatTheyHaveAndGoOnWithTheNextLeader) {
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

TEST_F(QueueProxyTest, TheSingleActiveConsumerStaysTheSameWhoeverLeads) {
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

TEST_F(QueueProxyTest, ASingleActiveConsumerWithRedeliveredMessagesStaysUnderANewLeader) {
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

TEST_F(QueueProxyTest, ALeaderThatWasPausedDeliversNothingOnItsOldLease) {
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

TEST_F(QueueProxyTest, ASingleActiveConsumerThatComesBackWaitsForItsTurn) {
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

TEST_F(QueueProxyTest, ConsumersOfANodeThatIsGoneGiveBackWhatTheyHad) {
  publish(1, "a");
  consume(3);
  EXPECT_EQ(ask(1, CountCall{}).messages, 0U);
  lose(3);
  run();
  EXPECT_EQ(ask(2, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, AMemberThatLacksTooMuchGetsTheMessages) {
  const std::string large(100'000, 'x');
  publish(1, "first");
  lose(3);
  for (int n = 0; n != 120; ++n) {
    publish(1, large);
    run();
  }
  EXPECT_EQ(ask(1, GetCall{.no_ack = true}).delivery->message->body(), "first");
  node(3).is_up = true;
  change_links(3, true);
  wait(5000);
  EXPECT_EQ(ask(1, TransferCall{number(3)}).status, QueueStatus::kOk);
  wait(1000);
  EXPECT_EQ(ask(1, StatusCall{}).group.replicas.size(), kNodes);
  lose(1);
  wait(1000);
  EXPECT_EQ(ask(3, CountCall{}).messages, 120U);
  EXPECT_EQ(ask(3, GetCall{.no_ack = true}).delivery->message->body(), large);
}

// Node 1 has the only replica, with one message, and the other nodes have none.
class QueueOnOneNode : public QueueNodes {
 protected:
  QueueOnOneNode() {
    publish(1, "a");
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->change_nodes({member(1)}, 0);
    wait(3000);
  }
  // Its definitions on disk name the first nodes, and the cluster's name the second ones.
  void restart(std::size_t n, std::vector<MemberId> stored, const std::vector<MemberId>& current,
               std::optional<GroupStart> group) {
    lose(n);
    nodes_[n] = std::make_unique<Node>(n, wire_);
    node(n).host.time = node(1).host.time;
    node(n).place = {&node(n).links, std::move(stored), 0};
    node(n).put_proxy();
    node(n).queue->await_restore();
    for (std::size_t each = 1; each <= kNodes; ++each) node(each).queue->change_nodes(current, 0);
    std::vector<RecoveredLane> none;
    node(n).queue->restore(none, std::move(group));
    change_links(n, true);
    wait(10'000);
  }
};

TEST_F(QueueOnOneNode, KeepsItsMessagesIfTheNodeThatItMovesToRestartsAtOnce) {
  restart(2, {member(2)}, {member(2)}, std::nullopt);
  EXPECT_EQ(node(2).queue->report().gauges.leader, number(2));
  EXPECT_EQ(ask(2, CountCall{}).messages, 1U);
}

TEST_F(QueueOnOneNode, KeepsItsMessagesIfItsFormerNodeIsRestoredFromABackup) {
  constexpr MemberId kFormer{0x202};
  GroupStart alone{.term = 1, .commit = 2};
  alone.snapshot = {.index = 2, .term = 1, .members_index = 2, .members = {{kFormer, true}}};
  restart(2, {kFormer}, {member(1)}, alone);
  EXPECT_EQ(node(3).queue->report().gauges.leader, number(1));
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, AMemberWhoseLogHasNoBeginningGetsTheMessages) {
  publish(1, "a");
  run();
  const auto [term, last, applied, replicas] = ask(1, StatusCall{}).group;
  lose(3);
  nodes_[3] = std::make_unique<Node>(3, wire_);
  node(3).host.time = node(1).host.time;
  std::vector<RecoveredLane> none;
  node(3).queue->await_restore();
  node(3).queue->restore(none,
                         GroupStart{.snapshot = {.index = last, .term = term}, .commit = last});
  change_links(3, true);
  wait(5000);
  EXPECT_EQ(ask(1, TransferCall{number(3)}).status, QueueStatus::kOk);
  wait(1000);
  EXPECT_EQ(node(3).queue->report().gauges.leader, number(3));
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, AQueueInUseGoesOnWithItsClientsWhenOthersGetIt) {
  for (std::size_t n = 1; n <= kNodes; ++n) nodes_[n] = std::make_unique<Node>(n, wire_, 1);
  Node& home = node(1);
  auto plain = std::make_unique<MessageQueue>(home.host, home.journal, Node::kQueue,
                                              queue_record("q"), home.settings, Node::kStored);
  for (const char* body : {"a", "b", "c", "d"}) plain->publish(queue_message(body), {}, {}, {});
  const ConsumerKey consumer{kClient, 1, 1};
  plain->call(SubscribeCall{consumer, options(2), nullptr}, {});
  plain->resume(consumer);
  EXPECT_EQ(delivered(1), (std::vector<std::string>{"a", "b"}));

  ASSERT_TRUE(plain->may_be_replicated());
  home.put_proxy(MessageReplica::take_over(std::move(plain), home.place));
  for (const std::size_t other : {2, 3}) node(other).queue->bootstrap();
  wait(3000);
  home.queue->settle(home.host.delivered[0].position, 1, Settlement::kAcknowledge, false);
  run();
  EXPECT_EQ(delivered(1), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(ask(2, StatusCall{}).group.replicas.size(), kNodes);
  lose(1);
  wait(1000);
  EXPECT_EQ(ask(3, CountCall{}).messages, 3U);
  EXPECT_EQ(ask(2, GetCall{.no_ack = true}).delivery->message->body(), "b");
}

TEST_F(QueueProxyTest, AQueueThatHadDeadLettersBeforeItsReplicasKeepsThoseOfAnotherLeader) {
  for (std::size_t n = 1; n <= kNodes; ++n) {
    nodes_[n] = std::make_unique<Node>(n, wire_, 1);
    node(n).settings->dead_letter_at_least_once = true;
    node(n).settings->overflow = Overflow::kRejectPublish;
  }
  Node& home = node(1);
  auto restarted = std::make_unique<MessageQueue>(home.host, home.journal, Node::kQueue,
                                                  queue_record("q"), home.settings, Node::kStored);
  std::vector<RecoveredLane> lanes(1);
  lanes[0].level = PendingLetters::kLevel;
  lanes[0].queue.next_position = 5;
  restarted->restore(lanes, {});
  home.put_proxy(MessageReplica::take_over(std::move(restarted), home.place));
  for (const std::size_t other : {2, 3}) node(other).queue->bootstrap();
  wait(3000);
  transfer_to(2);
  publish(2, "a");
  consume(2);
  node(2).queue->settle(node(2).host.delivered.at(0).position, 1, Settlement::kReject, false);
  wait(500);
  transfer_to(1);
  EXPECT_FALSE(home.host.letters.empty());
}

TEST_F(QueueProxyTest, DeadLettersAreSentByTheLeaderAlone) {
  publish(2, "a");
  consume(3);
  node(3).queue->settle(node(3).host.delivered[0].position, 1, Settlement::kReject, false);
  run();
  EXPECT_EQ(node(1).host.letters.size(), 1U);
  EXPECT_TRUE(node(2).host.letters.empty());
  EXPECT_TRUE(node(3).host.letters.empty());
}

TEST_F(QueueProxyTest, ANodeThatLeftIsAMemberAgainOnceItsDiskHasAnswered) {
  const auto is_member = [this] { return ask(1, StatusCall{}).group.replicas.size() == kNodes; };
  const auto change = [this](const std::vector<MemberId>& nodes) {
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->change_nodes(nodes, 0);
    wait(3000);
  };
  change({member(1), member(2)});
  EXPECT_FALSE(is_member());
  node(3).queue->disk().logged(true);  // late
  change({member(1), member(2), member(3)});
  publish(2, "a");
  run();
  EXPECT_EQ(confirmed(2), 1U);
  wait(12'000);
  EXPECT_TRUE(is_member());
}

// Node 2 misses that the queue is left to node 1, and meets node 3, which has dropped its replica.
TEST_F(QueueProxyTest, AReplicaThatWasDroppedMakesNoMajorityWithOneThatMissedIt) {
  set_reachable(2, false);
  for (const std::size_t n : {1, 3}) node(n).queue->change_nodes({member(1)}, 0);
  wait(15'000);
  lose(1);
  node(3).queue->change_nodes({member(1), member(2), member(3)}, 0);
  set_reachable(2, true);
  publish(2, "a");
  wait(15'000);
  EXPECT_EQ(confirmed(2), 0U);

  node(1).is_up = true;
  node(1).queue->change_nodes({member(1), member(2), member(3)}, 0);
  set_reachable(1, true);
  wait(15'000);
  EXPECT_EQ(confirmed(2), 1U);
  EXPECT_EQ(ask(1, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, ALeaderThatWasPausedDoesNotShowItsOutdatedMessages) {
  lose(1);
  wait(4000);
  publish(2, "a");
  run();
  node(1).is_up = true;
  std::optional<std::size_t> shown;
  node(1).queue->browse({}, [&shown](const BrowseSlice& slice) { shown = slice.messages.size(); });
  turn(node(1));
  EXPECT_EQ(shown, std::nullopt);
  bring_back(1);
  wait(1000);
  EXPECT_EQ(shown, 1U);
}

TEST_F(QueueProxyTest, ADiscardedReplicaIsGoneBeforeItsSuccessorCanWriteChunks) {
  publish(1, "a");
  run();
  ASSERT_FALSE(node(3).newest_settings.expired());
  for (std::size_t n = 1; n <= 3; ++n)
    node(n).queue->change_nodes({test::member(1), test::member(2)}, 0);
  wait(10'000);
  EXPECT_TRUE(node(3).newest_settings.expired());
}

TEST_F(QueueProxyTest, ADiscardedReplicaStaysUntilItsResignationIsStored) {
  node(3).log_fails = true;
  for (std::size_t n = 1; n <= 3; ++n)
    node(n).queue->change_nodes({test::member(1), test::member(2)}, 0);
  wait(10'000);
  EXPECT_FALSE(node(3).newest_settings.expired());
  node(3).log_fails = false;
  node(3).queue->disk().retry_disk();
  run();
  EXPECT_TRUE(node(3).newest_settings.expired());
}

TEST_F(QueueProxyTest, AFormerLeaderLeavesBrowsingToTheNextOne) {
  set_reachable(1, false);
  wait(4000);
  publish(2, "a");
  std::optional<std::size_t> shown;
  node(1).queue->browse({}, [&shown](const BrowseSlice& slice) { shown = slice.messages.size(); });
  run();
  EXPECT_EQ(shown, std::nullopt);
  set_reachable(1, true);
  wait(1000);
  EXPECT_EQ(shown, 1U);
}

TEST_F(QueueProxyTest, TheNextLeaderKnowsWhichMessagesWereRefused) {
  configure([](QueueSettings& settings) {
    settings.max_length = 0;
    settings.overflow = Overflow::kRejectPublish;
  });
  publish(2, "stored");
  publish(2, "refused");
  turn(node(2));
  step();  // The leader decides.
  step();  // The others have its entry, and no answer yet.
  lose(1);
  wire_.clear();
  configure([](QueueSettings& settings) { settings.max_length = 10; });
  wait(1000);
  EXPECT_EQ(confirmed(2), 1U);
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, ALeaderIgnoresWhatWasSentToItInAnEarlierTerm) {
  publish(2, "a");
  turn(node(2));
  const std::deque<OnItsWay> late = std::exchange(wire_, {});
  lose(2);
  transfer_to(3);
  transfer_to(1);
  wire_ = late;
  wait(1000);
  EXPECT_EQ(ask(1, CountCall{}).messages, 0U);
}

TEST_F(QueueProxyTest, AnotherNodeTakesOverAsAsked) {
  publish(1, "a");
  run();
  EXPECT_EQ(ask(2, TransferCall{number(2)}).status, QueueStatus::kOk);
  wait(500);
  const GroupStatus status = ask(3, StatusCall{}).group;
  const auto leads = [](const ReplicaStatus& each) { return each.leads; };
  const auto leader = std::ranges::find_if(status.replicas, leads);
  ASSERT_NE(leader, status.replicas.end());
  EXPECT_EQ(leader->node, number(2));
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, AConsumerKeepsWhatItHoldsAndGoesOnWhenItsLinkIsBack) {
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

TEST_F(QueueProxyTest, AConsumerWhoseLinkIsBackCannotSettleWhatAnotherHasGot) {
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

TEST_F(QueueProxyTest, AnUnseenMessageIsFlaggedOnlyWhenItComesAfterALaterOne) {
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

TEST_F(QueueProxyTest, UnseenMessagesKeepTheirOrderHoweverTheyReturn) {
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

TEST_F(QueueProxyTest, AMessageWithATtlOfZeroOutlastsALapseOfTheLease) {
  configure([](QueueSettings& settings) { settings.message_ttl = 0; });
  consume(1, 10);
  held_raft_.emplace();
  publish(1, "a");
  run();
  for (std::size_t n = 1; n <= kNodes; ++n) node(n).host.time += RaftOptions().election;
  wire_ = *std::exchange(held_raft_, std::nullopt);
  run();
  wait(1000);
  EXPECT_EQ(delivered(1), std::vector<std::string>{"a"});
}

class GetThatWaits : public QueueProxyTest {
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

TEST_F(QueueProxyTest, AMessageReturnsWhenItsGetHasTimedOut) {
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

TEST_F(QueueProxyTest, APublishThatOvertakesAnAttachmentHidesNoEarlierOne) {
  publish(3, "a");
  turn(node(3));
  wire_.clear();
  publish(3, "b");
  turn(node(3));
  const std::deque<OnItsWay> late = std::exchange(wire_, {});
  set_reachable(3, false);
  wire_ = late;
  run();
  set_reachable(3, true);
  consume(2);
  EXPECT_EQ(confirmed(3), 2U);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a", "b"}));
}

TEST_F(QueueProxyTest, ReturnedAndDelayedMessagesAreCountedApartFromThePriorities) {
  configure([](QueueSettings& settings) {
    settings.delayed_retry = DelayedRetry::kFailed;
    settings.delayed_retry_min = 60'000;
  });
  for (const char* body : {"a", "b", "c", "d"}) publish(1, body);
  const QueuePosition first = ask(1, GetCall{}).delivery->position;
  ask(1, GetCall{});
  node(1).queue->settle(first, 1, Settlement::kRequeue, false);
  node(1).queue->settle(first + 1, 1, Settlement::kGiveBack, false);
  run();
  const QueueGauges gauges = node(1).queue->report().gauges;
  EXPECT_EQ(gauges.messages(), 4U);
  EXPECT_EQ(gauges.messages_delayed, 1U);
  EXPECT_EQ(gauges.messages_ready_returned, 1U);
  EXPECT_EQ(gauges.messages_by_priority, (std::vector<PriorityCount>{{4, 2}}));
}

TEST_F(QueueProxyTest, AMessageWithATtlOfZeroReachesAWaitingConsumerAfterASlowCommit) {
  configure([](QueueSettings& settings) { settings.message_ttl = 0; });
  consume(2, 1);
  for (const char* body : {"a", "b"}) publish(1, body);
  do {
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).host.time += 5;
  } while (step());
  acknowledge(2, 0);
  EXPECT_EQ(delivered(2), (std::vector<std::string>{"a"}));
}

TEST_F(QueueProxyTest, APurgeIsAnsweredWhenAMajorityHasIt) {
  publish(1, "a");
  run();
  node(2).is_up = node(3).is_up = false;
  std::optional<std::uint64_t> purged;
  node(1).queue->call(PurgeCall{}, {.then = [&](const auto& answer) { purged = answer.messages; }});
  wait(100);
  EXPECT_EQ(purged, std::nullopt);
  node(2).is_up = true;
  wait(1000);
  EXPECT_EQ(purged, 1U);
}

TEST_F(QueueProxyTest, ABurstThatExpiresOnArrivalDoesNotFillTheQueue) {
  configure([](QueueSettings& settings) {
    settings.message_ttl = 0;
    settings.max_length = 1;
    settings.overflow = Overflow::kRejectPublish;
  });
  consume(3, 1);
  for (const char* body : {"a", "b", "c", "d", "e"}) publish(2, body);
  run();
  EXPECT_EQ(confirmed(2), 5U);
  EXPECT_EQ(delivered(3), std::vector<std::string>{"a"});
}

TEST_F(QueueProxyTest, AFormerLeaderDoesNotStoreItsOwnMessageInPlaceOfItsSuccessors) {
  publish(1, "of the former leader");
  node(1).queue->end_turn();
  wire_.clear();
  lose(1);
  publish(2, "of the successor");
  wait(1000);
  ASSERT_EQ(confirmed(2), 1U);
  node(1).is_up = true;
  change_links(1, true);
  wait(3000);
  transfer_to(1);
  consume(3);
  run();
  EXPECT_EQ(delivered(3), (std::vector<std::string>{"of the successor", "of the former leader"}));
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

TEST_F(QueueProxyTest, AQueueWhoseDeletionHasFailedKeepsWhatItConfirms) {
  EXPECT_TRUE(ask(2, DeleteCall{}).delete_now);
  publish(2, "a");
  run();
  EXPECT_EQ(confirmed(2), 1U);
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, ALiveReplicaIsNotRemovedWhileTheMajorityNeedsIt) {
  lose(3);
  for (const std::size_t n : {1, 2}) node(n).queue->change_nodes({member(1), member(3)}, 0);
  wait(3000);
  publish(1, "a");
  run();
  EXPECT_EQ(confirmed(1), 1U);
}

}  // namespace
}  // namespace coney::test
