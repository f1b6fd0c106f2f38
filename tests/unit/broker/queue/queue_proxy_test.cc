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

TEST_F(QueueProxyTest, AReplicaTakesNoMessagesUntilItsDiscardedChunksAreUnlisted) {
  node(2).journal.set_stale_chunks({Node::kStored});
  node(3).journal.set_stale_chunks({Node::kStored});
  publish(1, "a");
  wait(300);
  EXPECT_EQ(confirmed(1), 0U);
  node(2).journal.set_stale_chunks({});
  wait(5000);
  EXPECT_EQ(confirmed(1), 1U);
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

TEST(ProxyOfASingleReplica, AsksWhoLeads) {
  std::deque<OnItsWay> wire;
  Node node(2, wire);
  QueueProxy proxy(node.host, node.journal, Node::kQueue, queue_record("q"), node.settings,
                   Node::kStored, {&node.links, {member(1)}, 1}, {});
  proxy.bootstrap();
  EXPECT_EQ(std::ranges::count(wire, number(1), &OnItsWay::to), 1);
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

TEST_F(QueueProxyTest, DeadLettersAreSentByTheLeaderAlone) {
  publish(2, "a");
  consume(3);
  node(3).queue->settle(node(3).host.delivered[0].position, 1, Settlement::kReject, false);
  run();
  EXPECT_EQ(node(1).host.letters.size(), 1U);
  EXPECT_TRUE(node(2).host.letters.empty());
  EXPECT_TRUE(node(3).host.letters.empty());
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

TEST_F(QueueProxyTest, AQueueWhoseDeletionHasFailedKeepsWhatItConfirms) {
  EXPECT_TRUE(ask(2, DeleteCall{}).delete_now);
  publish(2, "a");
  run();
  EXPECT_EQ(confirmed(2), 1U);
  EXPECT_EQ(ask(3, CountCall{}).messages, 1U);
}

TEST_F(QueueProxyTest, AClosedQueueAnswersAPublishOnlyWhenItIsDeleted) {
  EXPECT_TRUE(ask(2, DeleteCall{.if_empty = true}).delete_now);
  publish(3, "a");
  wait(1500);
  EXPECT_TRUE(node(3).host.confirms.empty());
  EXPECT_NE(node(1).host.deletions, 0);
  node(3).queue->retire();
  EXPECT_TRUE(node(3).host.confirms.at(0).is_of_deleted_queue());
}

TEST_F(QueueProxyTest, TheNextLeaderOfAClosedQueueRefusesMessagesOnceTheDeletionIsOverdue) {
  EXPECT_TRUE(ask(2, DeleteCall{.if_unused = true}).delete_now);
  publish(3, "a");
  lose(1);
  wait(8000);
  EXPECT_EQ(node(3).host.confirms.size(), 1U);
  EXPECT_EQ(confirmed(3), 0U);
}

}  // namespace
}  // namespace coney::test
