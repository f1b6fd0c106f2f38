// Node 3 gets a message in a format that it does not know.

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class UndecodableMessage : public QueueNodes, public testing::WithParamInterface<QueueType> {
 protected:
  static constexpr std::string_view kNewBody = "of a newer version";
  static constexpr char kNewFormat = 0x7F;

  UndecodableMessage() : QueueNodes(GetParam()) {
    change_on_wire_ = [](OnItsWay& each) {
      if (each.to != number(3)) return;
      if (auto* part = std::get_if<CopyPart>(&each.message)) change_format(part->messages);
      auto* raft = std::get_if<RaftMessage>(&each.message);
      if (!raft) return;
      for (RaftEntry& entry : raft->list) {
        if (entry.kind == RaftEntry::Kind::kOperations) change_format(entry.payload);
      }
    };
  }

  static void change_format(Payload& operations) {
    std::string bytes(*operations);
    OperationReader reader(*operations);
    while (const QueueOperation* operation = reader.next()) {
      const auto* publish = std::get_if<PublishOperation>(operation);
      if (publish && publish->data.ends_with(kNewBody))
        bytes[static_cast<std::size_t>(publish->prefix.data() - operations->data())] = kNewFormat;
    }
    if (operations) operations = Payload::of(std::move(bytes));
  }
  void publish_around_it() {
    for (const std::string_view body : {std::string_view("a"), kNewBody, std::string_view("b")}) {
      publish(1, body);
      wait(500);
    }
    publish(1, "c");
    wait(5 * ReplicaState::kLongestLag);
  }
  NodeNumber behind() { return node(1).queue->report().gauges.behind; }
  bool lets_old_log_files_go(std::size_t at) {
    bool lets_go = true;
    node(at).queue->disk().visit_tenants([&lets_go](DiskTenant& tenant) {
      if (auto* replica = dynamic_cast<Replica*>(&tenant)) lets_go = replica->has_moved_out({});
    });
    return lets_go;
  }
};

TEST_P(UndecodableMessage, StopsItsReplicaWhileTheOthersGoOn) {
  publish_around_it();
  EXPECT_EQ(confirmed(1), 4U);
  EXPECT_EQ(behind(), number(3));
  EXPECT_FALSE(node(3).queue->report().gauges.votes_here);
  EXPECT_FALSE(lets_old_log_files_go(3));
  publish(3, "d");
  run();
  EXPECT_EQ(confirmed(3), 1U);
}

TEST_P(UndecodableMessage, IsNeverMissingAtALaterLeader) {
  publish_around_it();
  lose(1);
  wait(20'000);
  EXPECT_NE(node(3).queue->report().gauges.leader, number(3));
  bring_back(1);
  wait(20'000);
  EXPECT_EQ(ask(3, CountCall{}).messages, 4U);
}

TEST_P(UndecodableMessage, OfANewerNodeLeavesTheReplicaBehindUntilItsUpgrade) {
  node(3).links.newer = {number(1), number(2)};
  publish_around_it();
  EXPECT_EQ(confirmed(1), 4U);
  EXPECT_EQ(behind(), number(3));
  EXPECT_TRUE(lets_old_log_files_go(3));
  change_on_wire_ = nullptr;
  wait(20'000);
  transfer_to(3);
  EXPECT_EQ(node(3).queue->report().gauges.leader, number(3));
  EXPECT_EQ(ask(3, CountCall{}).messages, 4U);
}

TEST_P(UndecodableMessage, InTheLogStopsTheReplicaAtItsStart) {
  lose(3);
  nodes_[3] = std::make_unique<Node>(3, wire_, kNodes, false, GetParam());
  node(3).host.time = node(1).host.time;
  std::vector<RecoveredLane> lanes(1);
  lanes[0].queue.next_position = 1;
  lanes[0].queue.messages.emplace_back().payload =
      std::make_shared<const std::string>(20, kNewFormat);
  node(3).queue->await_restore();
  node(3).queue->restore(
      lanes, bootstrap_group({{member(1), true}, {member(2), true}, {member(3), true}}));
  change_links(3, true);
  wait(5000);
  EXPECT_FALSE(node(3).queue->report().gauges.votes_here);
  EXPECT_FALSE(lets_old_log_files_go(3));
}

INSTANTIATE_TEST_SUITE_P(QueuesAndStreams, UndecodableMessage,
                         testing::Values(QueueType::kQuorum, QueueType::kStream));

}  // namespace
}  // namespace coney::test
