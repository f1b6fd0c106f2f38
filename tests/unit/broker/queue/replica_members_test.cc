// Replicas that join a queue, leave it or have to copy it.

#include "broker/queue/replicated/queue_proxy.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using ReplicaMembersTest = QueueNodes;

TEST_F(ReplicaMembersTest, AMemberThatLacksTooMuchGetsTheMessages) {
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

TEST_F(ReplicaMembersTest, AMemberWhoseLogHasNoBeginningGetsTheMessages) {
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

TEST_F(ReplicaMembersTest, AQueueInUseGoesOnWithItsClientsWhenOthersGetIt) {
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

TEST_F(ReplicaMembersTest, AQueueThatHadDeadLettersBeforeItsReplicasKeepsThoseOfAnotherLeader) {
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

TEST_F(ReplicaMembersTest, ANodeThatLeftIsAMemberAgainOnceItsDiskHasAnswered) {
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
TEST_F(ReplicaMembersTest, AReplicaThatWasDroppedMakesNoMajorityWithOneThatMissedIt) {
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

TEST_F(ReplicaMembersTest, ADiscardedReplicaIsGoneBeforeItsSuccessorCanWriteChunks) {
  publish(1, "a");
  run();
  ASSERT_FALSE(node(3).newest_settings.expired());
  for (std::size_t n = 1; n <= 3; ++n)
    node(n).queue->change_nodes({test::member(1), test::member(2)}, 0);
  wait(10'000);
  EXPECT_TRUE(node(3).newest_settings.expired());
}

TEST_F(ReplicaMembersTest, ADiscardedReplicaStaysUntilItsResignationIsStored) {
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

TEST_F(ReplicaMembersTest, ALiveReplicaIsNotRemovedWhileTheMajorityNeedsIt) {
  lose(3);
  for (const std::size_t n : {1, 2}) node(n).queue->change_nodes({member(1), member(3)}, 0);
  wait(3000);
  publish(1, "a");
  run();
  EXPECT_EQ(confirmed(1), 1U);
}

}  // namespace
}  // namespace coney::test
