#include "broker/model/message/stored_message.h"
#include "broker/queue/local/added_annotations.h"
#include "tests/unit/broker/queue/link_ports.h"
#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

std::string delivery_time_map(std::uint64_t time) {
  std::string map;
  amqp10::Writer to(map);
  const amqp10::Writer::Mark mark = to.begin();
  to.symbol("x-opt-delivery-time");
  to.timestamp(static_cast<std::int64_t>(time));
  to.end_map(mark);
  return map;
}

// Added annotations are headers too.
bool mentions(const MessageRef& message, std::string_view text) {
  return message->header().find(text) != std::string_view::npos;
}

TEST(AddedAnnotations, TheEntriesOfMessagesThatHaveLeftMakeRoom) {
  bool are_queued = true;
  AddedAnnotations table([&are_queued](QueuePosition) { return are_queued; });
  const std::string map(60'000, 'x');
  QueuePosition next = 0;
  while (table.has_room_for(next, map)) table.put(next++, map);
  EXPECT_LE(table.bytes(), AddedAnnotations::kMostBytes);
  EXPECT_GT(table.bytes(), AddedAnnotations::kMostBytes - 2 * map.size());
  EXPECT_TRUE(table.has_room_for(0, map)) << "it replaces a map of the same size";
  are_queued = false;
  EXPECT_TRUE(table.has_room_for(next, map));
  EXPECT_TRUE(table.live().empty());
  EXPECT_EQ(table.bytes(), 0U);
}

TEST(AddedAnnotations, ADeliveryTimeIsATimestampOrANumber) {
  EXPECT_EQ(delivery_time_in(delivery_time_map(5000)), 5000U);
  EXPECT_EQ(delivery_time_in(annotation_map("x-opt-delivery-time", "5000")), std::nullopt);
  EXPECT_EQ(delivery_time_in("\xc1\x05"), std::nullopt);
}

TEST(AnnotationsWithoutReplicas, ARestartBringsBackAnnotationsAndDeliveryTimes) {
  FakeHost host;
  FakeJournal journal(true);
  MessageQueue queue(host, journal, Node::kQueue, queue_record("q"),
                     std::make_shared<QueueSettings>(QueueSettings{.type = QueueType::kQuorum}),
                     Node::kStored);
  std::vector<RecoveredLane> lanes(1);
  RecoveredQueue& found = lanes.front().queue;
  for (const char* body : {"a", "b", "c"}) {
    const MessageRef message = queue_message(body);
    const StoredMessage stored(*message);
    found.messages.push_back(
        {found.next_position++,
         {.counts = {0, 1}, .redelivered = true},
         std::make_shared<const std::string>(std::string(stored.prefix()).append(stored.data()))});
  }
  found.annotations = {{0, annotation_map("x-why", "busy")}, {1, delivery_time_map(5000)}};
  queue.await_restore();
  queue.restore(lanes, std::nullopt);
  TestLink link(host, 1);
  link.subscribe(queue);
  link.allow(queue, 10);
  queue.end_turn();
  EXPECT_EQ(link.news(), (LinkNews{"a", "c"}));
  EXPECT_TRUE(mentions(link.deliveries.front().messages.front(), "busy"));
  for (const std::uint64_t error : {2000U, 0U}) {  // A corrected clock has no further effect.
    host.clock_error = error;
    queue.compact();
  }
  host.time = 4999;
  queue.on_time();
  EXPECT_EQ(link.news(), LinkNews{});
  host.time = 5000;
  queue.on_time();
  EXPECT_EQ(link.news(), LinkNews{"b"});
}

TEST(AnnotationsWithoutReplicas, DeliveriesWaitForTheDiskAndThenForAnOperatorsHold) {
  FakeHost host;
  FakeJournal journal(true);
  MessageQueue queue(host, journal, Node::kQueue, queue_record("q"),
                     std::make_shared<QueueSettings>(QueueSettings{.type = QueueType::kQuorum}),
                     Node::kStored);
  TestLink link(host, 1);
  link.subscribe(queue);
  link.allow(queue, 10);
  queue.publish(queue_message("a"), {}, {}, {});
  queue.settle_annotated(link.last().position, Settlement::kGiveBack, annotation_map("x-a", "b"));
  EXPECT_EQ(link.news(), LinkNews{"a"});
  const std::optional<QueueAnswer> hold = queue.call(HoldCall{}, {});
  ASSERT_EQ(hold.value().status, QueueStatus::kOk);
  journal.waiting_for_disk.at(0)(true);
  EXPECT_EQ(link.news(), LinkNews{});
  queue.call(LetGoCall{hold->messages}, {});
  EXPECT_EQ(link.news(), LinkNews{"a"});
}

// The consumer is on node 3, and has the message "a".
class ReplicatedAnnotations : public QueueNodes {
 protected:
  ReplicatedAnnotations() {
    publish(1, "a");
    link_.subscribe(*node(3).queue);
    allow(1);
    link_.news();
  }
  void allow(std::uint64_t limit) {
    link_.allow(*node(3).queue, limit);
    run();
  }
  void modify(Settlement how, const std::string& annotations) {
    node(3).queue->settle_annotated(link_.last().position, how, annotations);
    run();
  }
  bool last_mentions(std::string_view text) {
    return mentions(link_.last().messages.front(), text);
  }

  TestLink link_{node(3).host, 1};
};

TEST_F(ReplicatedAnnotations, NewerOnesAreMergedWithOlderOnes) {
  allow(4);
  modify(Settlement::kGiveBack, annotation_map("x-one", "first"));
  modify(Settlement::kRequeue, annotation_map("x-two", "second"));
  modify(Settlement::kGiveBack, annotation_map("x-one", "third"));
  EXPECT_TRUE(last_mentions("second") && last_mentions("third"));
  EXPECT_FALSE(last_mentions("first"));
  EXPECT_EQ(link_.last().counts, (DeliveryCounts{1, 3}));
}

TEST_F(ReplicatedAnnotations, NoConsumerSeesThemOrALaterMessageBeforeTheirCommit) {
  publish(1, "b");
  run();
  held_raft_.emplace();
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  allow(3);
  EXPECT_EQ(link_.news(), LinkNews{});
  wire_ = std::move(*held_raft_);
  held_raft_.reset();
  run();
  EXPECT_EQ(link_.news(), (LinkNews{"a", "b"}));
}

TEST_F(ReplicatedAnnotations, TheyOutliveTheLeader) {
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  lose(1);
  wait(1000);
  allow(2);
  EXPECT_TRUE(last_mentions("busy"));
}

TEST_F(ReplicatedAnnotations, TheProxyRepeatsThemToTheNextLeader) {
  lose(1);
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  wait(1000);
  allow(2);
  EXPECT_TRUE(last_mentions("busy"));
}

TEST_F(ReplicatedAnnotations, ASnapshotBringsThemToANewReplica) {
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  const GroupStatus group = ask(1, StatusCall{}).group;
  lose(2);
  nodes_[2] = std::make_unique<Node>(2, wire_);
  node(2).host.time = node(1).host.time;
  std::vector<RecoveredLane> none;
  node(2).queue->await_restore();
  node(2).queue->restore(none, GroupStart{.snapshot = {.index = group.last, .term = group.term},
                                          .commit = group.last});
  change_links(2, true);
  wait(10'000);
  transfer_to(2);
  ASSERT_EQ(node(2).queue->report().gauges.leader, number(2));
  allow(2);
  EXPECT_TRUE(last_mentions("busy"));
}

TEST_F(ReplicatedAnnotations, NoneIsLoggedWhileANodeIsOlder) {
  node(1).links.older = {number(2)};
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  transfer_to(2);
  allow(2);
  EXPECT_EQ(link_.news(), LinkNews{"a"});
  EXPECT_FALSE(last_mentions("busy"));
}

TEST_F(ReplicatedAnnotations, ADeadLetterHasThem) {
  allow(2);
  modify(Settlement::kGiveBack, annotation_map("x-one", "first"));
  modify(Settlement::kDiscard, annotation_map("x-two", "second"));
  ASSERT_EQ(node(1).host.letters.size(), 1U);
  const MessageRef& letter = node(1).host.letters.front().message;
  EXPECT_TRUE(mentions(letter, "first") && mentions(letter, "second"));
}

TEST_F(ReplicatedAnnotations, AnAtLeastOnceDeadLetterHasThemUnderTheNextLeader) {
  configure([](QueueSettings& settings) {
    settings.overflow = Overflow::kRejectPublish;
    settings.dead_letter_at_least_once = true;
  });
  modify(Settlement::kReject, annotation_map("x-why", "broken"));
  transfer_to(2);
  ASSERT_EQ(node(2).host.letters.size(), 1U);
  EXPECT_TRUE(mentions(node(2).host.letters.front().message, "broken"));
}

TEST_F(ReplicatedAnnotations, GetAndTheBrowserShowThem) {
  modify(Settlement::kGiveBack, annotation_map("x-why", "busy"));
  BrowseSlice slice;
  node(2).queue->browse({}, [&slice](BrowseSlice given) { slice = std::move(given); });
  run();
  EXPECT_TRUE(mentions(slice.messages.at(0).message, "busy"));
  EXPECT_TRUE(mentions(ask(2, GetCall{}).delivery.value().message, "busy"));
}

TEST_F(ReplicatedAnnotations, ADeliveryTimeHoldsUnderTheNextLeader) {
  allow(10);
  modify(Settlement::kGiveBack, delivery_time_map(node(1).host.time + 3000));
  publish(1, "b");
  run();
  lose(1);
  wait(2900);
  EXPECT_EQ(link_.news(), LinkNews{"b"});
  wait(200);
  EXPECT_EQ(link_.news(), LinkNews{"a"});
}

TEST_F(ReplicatedAnnotations, APurgeRemovesAMessageThatWaitsForItsDeliveryTime) {
  allow(10);
  modify(Settlement::kGiveBack, delivery_time_map(node(1).host.time + 500));
  EXPECT_EQ(ask(2, PurgeCall{}).messages, 1U);
  transfer_to(2);
  wait(500);
  EXPECT_EQ(link_.news(), LinkNews{});
}

}  // namespace
}  // namespace coney::test
