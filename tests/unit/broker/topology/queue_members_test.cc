#include "broker/topology/queue_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/model/policy/effective_settings.h"
#include "broker/topology/commands.h"
#include "broker/topology/placement.h"

namespace coney {
namespace {

class QueueMembersTest : public testing::Test {
 protected:
  QueueMembersTest() {
    catalog_.apply(VhostPut{share(VhostRecord{.name = "/"})});
    for (int n = 1; n <= 5; ++n) {
      const auto number = static_cast<NodeNumber>(n);
      catalog_.apply(
          NodePut{share(NodeRecord{number, "rabbit@" + std::to_string(n), MemberId(256 + n)})});
    }
  }

  void set_policy(amqp::Table definition) {
    catalog_.apply(PolicyPut{share(PolicyRecord{
        .vhost = "/", .name = "p", .pattern = ".*", .definition = std::move(definition)})});
  }

  // Each letter is the zone of a node.
  void place_nodes(std::string_view zones, std::size_t replicas = 0) {
    for (std::size_t n = 0; n != zones.size(); ++n) {
      const PlacementConfig config{{{"zone", std::string(1, zones[n])}}, "zone", replicas};
      for (const auto& record :
           changed_placement(catalog_, "rabbit@" + std::to_string(n + 1), config))
        catalog_.apply(GlobalParameterPut{share(record)});
    }
  }

  // Numbers of the nodes.
  std::vector<int> members(const std::string& type, amqp::Table arguments = {}, int id = 1) {
    QueueRecord record{.vhost = "/", .name = "q", .type = type, .durable = true};
    record.arguments = std::move(arguments);
    const QueueType known = parse_queue_type(type).value_or(QueueType::kClassic);
    const PolicyMatch policies = catalog_.find_vhost("/")->policies->match_queue("q", known);
    QueuePut put{.record = share(record), .stored_id = StoredQueueId(id)};
    put.settings = std::make_shared<const QueueSettings>(
        effective_settings(known, put.record->arguments, policies));
    std::vector<int> numbers;
    for (const MemberId member : choose_members(catalog_, NodeNumber{2}, put, false, states_)) {
      numbers.push_back(static_cast<int>(node_of(member)));
    }
    return numbers;
  }

  static CatalogQueue classic_queue(NodeNumber home) {
    CatalogQueue queue;
    queue.record =
        share(QueueRecord{.vhost = "/", .name = "q", .type = "classic", .durable = true});
    queue.home = home;
    return queue;
  }

  std::vector<int> mirrors(const CatalogQueue& queue) {
    std::vector<int> numbers;
    for (const MemberId member : choose_mirrors(catalog_, NodeNumber{2}, queue, states_)) {
      numbers.push_back(static_cast<int>(node_of(member)));
    }
    return numbers;
  }

  // The nodes that a quorum queue on these nodes is to have.
  std::vector<int> replicas(const std::vector<int>& nodes, std::uint64_t bootstrap_count,
                            int newcomer = 0) {
    CatalogQueue queue;
    queue.record = share(QueueRecord{.vhost = "/", .name = "q", .type = "quorum", .durable = true});
    queue.settings =
        std::make_shared<const QueueSettings>(QueueSettings{.type = QueueType::kQuorum});
    queue.home = NodeNumber{1};
    queue.bootstrap_count = bootstrap_count;
    for (const int node : nodes) queue.members.push_back(MemberId(256 + node));
    std::vector<int> numbers;
    for (const MemberId member : choose_replicas(catalog_, queue, states_, NodeNumber(newcomer))) {
      numbers.push_back(static_cast<int>(node_of(member)));
    }
    return numbers;
  }

  void stop(std::initializer_list<int> nodes) {
    for (const int node : nodes) states_.set(static_cast<NodeNumber>(node), NodeState::kSilent);
  }

  Catalog catalog_;
  NodeStates states_;
};

TEST_F(QueueMembersTest, EachZoneGetsAReplicaAndItsNodesShareTheQueues) {
  place_nodes("aabbc");
  int on_third = 0;
  for (int id = 1; id <= 100; ++id) {
    const std::vector<int> nodes = members(id % 2 ? "quorum" : "stream", {}, id);
    EXPECT_THAT(nodes, testing::UnorderedElementsAre(2, testing::AnyOf(3, 4), 5));
    on_third += static_cast<int>(std::ranges::count(nodes, 3));
  }
  EXPECT_NEAR(on_third, 50, 20);
}

TEST_F(QueueMembersTest, StoppedNodesKeepTheTurnsOfTheirZonesWhileAMajorityRuns) {
  place_nodes("aaabc");
  states_.set(NodeNumber{5}, NodeState::kAway);
  EXPECT_THAT(members("quorum"), testing::ElementsAre(2, 4, 5));
  states_.set(NodeNumber{4}, NodeState::kAway);
  EXPECT_THAT(members("quorum"),
              testing::ElementsAre(2, testing::AnyOf(1, 3), testing::AnyOf(4, 5)));
}

TEST_F(QueueMembersTest, TheConfiguredSizeIsForQuorumQueues) {
  place_nodes("a", 5);
  EXPECT_EQ(members("quorum").size(), 5U);
  EXPECT_EQ(members("stream").size(), 3U);
}

TEST_F(QueueMembersTest, QuorumQueuesHaveThreeFromTheDeclaringNodeOn) {
  EXPECT_EQ(members("quorum", {}, 4), (std::vector{2, 1, 3}));
  EXPECT_EQ(members("quorum", {}, 5), (std::vector{2, 3, 4}));
}

TEST_F(QueueMembersTest, PlainQueuesLiveOnOneNode) {
  EXPECT_TRUE(members("classic").empty());
}

TEST_F(QueueMembersTest, StreamsHaveAsManyAsQuorumQueues) {
  EXPECT_EQ(members("stream", {}, 4), members("quorum", {}, 4));
  EXPECT_EQ(members("stream", {{"x-initial-cluster-size", amqp::Value::int32(5)}}).size(), 5U);
  EXPECT_EQ(members("stream", {{"x-initial-cluster-size", amqp::Value::int32(1)}}).size(), 1U);
}

TEST_F(QueueMembersTest, GroupsAreAsLargeAsIsAskedForButTwoOutliveNothing) {
  const auto of_size = [this](std::int32_t size) {
    return members("quorum", {{"x-quorum-initial-group-size", amqp::Value::int32(size)}}).size();
  };
  EXPECT_EQ(of_size(1), 1U);
  EXPECT_EQ(of_size(2), 3U);
  EXPECT_EQ(of_size(5), 5U);
  EXPECT_EQ(of_size(9), 5U);
}

TEST_F(QueueMembersTest, MirroredQueuesHaveWhatThePolicySays) {
  set_policy({{"ha-mode", amqp::Value::text("all")}});
  EXPECT_EQ(members("classic").size(), 5U);
  set_policy({{"ha-mode", amqp::Value::text("exactly")}, {"ha-params", amqp::Value::int32(4)}});
  EXPECT_EQ(members("classic").size(), 4U);
  const amqp::Array names = {amqp::Value::text("rabbit@5"), amqp::Value::text("rabbit@1")};
  set_policy({{"ha-mode", amqp::Value::text("nodes")}, {"ha-params", amqp::Value::array(names)}});
  EXPECT_EQ(members("classic").size(), 2U);
}

TEST_F(QueueMembersTest, NodesInMaintenanceComeLastAndDoNotLead) {
  const auto drain = [this](int n, bool on) {
    NodeRecord node = *catalog_.nodes().at(static_cast<NodeNumber>(n));
    node.drained = on;
    catalog_.apply(NodePut{share(node)});
  };
  drain(2, true);
  EXPECT_EQ(members("quorum", {}, 4), (std::vector{1, 3, 4}));
  const amqp::Table all = {{"x-quorum-initial-group-size", amqp::Value::int32(5)},
                           {"x-queue-leader-locator", amqp::Value::text("balanced")}};
  for (int id = 1; id <= 6; ++id) EXPECT_EQ(members("quorum", all, id).back(), 2);
  drain(2, false);
  EXPECT_EQ(members("quorum", {}, 4), (std::vector{2, 1, 3}));
}

TEST_F(QueueMembersTest, MirrorsComeToAQueueThatIsThereAndBeginWithItsHome) {
  CatalogQueue queue = classic_queue(NodeNumber{4});
  EXPECT_TRUE(mirrors(queue).empty());
  set_policy({{"ha-mode", amqp::Value::text("exactly")}, {"ha-params", amqp::Value::int32(3)}});
  const std::vector<int> chosen = mirrors(queue);
  EXPECT_EQ(chosen.size(), 3U);
  EXPECT_EQ(chosen.front(), 4);
  EXPECT_EQ(remaining_bootstrap_count(queue, choose_mirrors(catalog_, NodeNumber{2}, queue)), 1U);
}

TEST_F(QueueMembersTest, MirrorsStayWhereTheyMay) {
  CatalogQueue queue = classic_queue(NodeNumber{4});
  queue.members = {MemberId(256 + 5), MemberId(256 + 1), MemberId(256 + 3)};
  queue.bootstrap_count = 3;
  set_policy({{"ha-mode", amqp::Value::text("all")}});
  EXPECT_EQ(mirrors(queue), (std::vector{5, 1, 3, 2, 4}));
  catalog_.apply(NodeRemoved{NodeNumber{1}});
  EXPECT_EQ(mirrors(queue), (std::vector{5, 3, 2, 4}));
  EXPECT_EQ(remaining_bootstrap_count(queue, choose_mirrors(catalog_, NodeNumber{2}, queue)), 0U);
  catalog_.apply(PolicyRemoved{"/", false, "p"});
  EXPECT_EQ(mirrors(queue), std::vector{5});
}

TEST_F(QueueMembersTest, LeadersAreSpreadWhenThatIsAskedFor) {
  const amqp::Table balanced = {{"x-queue-leader-locator", amqp::Value::text("balanced")}};
  std::set<int> leaders;
  for (int id = 1; id <= 6; ++id) leaders.insert(members("quorum", balanced, id).front());
  EXPECT_GT(leaders.size(), 2U);
}

TEST_F(QueueMembersTest, NewQueuesAvoidNodesThatAreDownAndAreLedByOneThatRuns) {
  stop({1, 3});
  EXPECT_EQ(members("quorum", {}, 4), (std::vector{2, 4, 5}));
  const amqp::Table all = {{"x-quorum-initial-group-size", amqp::Value::int32(5)},
                           {"x-queue-leader-locator", amqp::Value::text("balanced")}};
  for (int id = 1; id <= 6; ++id) {
    const std::vector<int> chosen = members("quorum", all, id);
    EXPECT_EQ(chosen.size(), 5U);
    EXPECT_TRUE(chosen.front() != 1 && chosen.front() != 3);
  }
}

TEST_F(QueueMembersTest, ANewQueueHasARunningMajorityAlsoWhenAPolicyNamesNodesThatAreDown) {
  stop({1});
  const amqp::Array names = {amqp::Value::text("rabbit@5"), amqp::Value::text("rabbit@1")};
  set_policy({{"ha-mode", amqp::Value::text("nodes")}, {"ha-params", amqp::Value::array(names)}});
  EXPECT_EQ(members("classic"), std::vector{5});
}

TEST_F(QueueMembersTest, NoRunningMirrorIsDroppedInFavourOfOneThatIsDown) {
  CatalogQueue queue = classic_queue(NodeNumber{5});
  queue.members = {MemberId(256 + 5), MemberId(256 + 1), MemberId(256 + 3)};
  stop({5});
  EXPECT_EQ(mirrors(queue), std::vector{1});
  const amqp::Array names = {amqp::Value::text("rabbit@5")};
  set_policy({{"ha-mode", amqp::Value::text("nodes")}, {"ha-params", amqp::Value::array(names)}});
  EXPECT_EQ(mirrors(queue), (std::vector{5, 1, 3}));
}

TEST_F(QueueMembersTest, AQueueWithTooFewReplicasGrowsOntoNodesThatRun) {
  stop({2});
  EXPECT_EQ(replicas({1}, 1), (std::vector{1, 3, 4}));
  EXPECT_EQ(replicas({}, 0), (std::vector{1, 3, 4}));
  stop({3, 4, 5});
  EXPECT_EQ(replicas({1}, 1), std::vector{1});
  EXPECT_TRUE(replicas({}, 0).empty());
}

TEST_F(QueueMembersTest, AQueueThatAnOperatorHasShrunkGrowsOnlyOntoANewNode) {
  EXPECT_EQ(replicas({1, 2}, 0), (std::vector{1, 2}));
  EXPECT_EQ(replicas({1, 2}, 0, 5), (std::vector{1, 2, 5}));
}

TEST_F(QueueMembersTest, AForgottenNodeIsReplacedAsSoonAsAnotherRuns) {
  catalog_.apply(NodeRemoved{NodeNumber{2}});
  EXPECT_EQ(replicas({1, 2, 3, 4}, 3), (std::vector{1, 3, 4}));
  EXPECT_EQ(replicas({1, 2, 3}, 0), (std::vector{1, 3, 4}));
  stop({4, 5});
  EXPECT_EQ(replicas({1, 2, 3}, 3), (std::vector{1, 2, 3}));
}

TEST_F(QueueMembersTest, AQueueWithoutAMajorityGetsNewNodesOnlyWhenNoNodeIsDown) {
  stop({2, 3});
  catalog_.apply(NodeRemoved{NodeNumber{2}});
  EXPECT_EQ(replicas({1, 2, 3}, 3), (std::vector{1, 2, 3}));
  catalog_.apply(NodeRemoved{NodeNumber{3}});
  EXPECT_EQ(replicas({1, 2, 3}, 3), (std::vector{1, 4, 5}));
}

class QueueOfOneNode : public testing::Test {
 protected:
  QueueOfOneNode() {
    state_.join_cluster(NodeNumber{1}, 1);
    state_.apply(VhostPut{share(VhostRecord{.name = "/"})});
    add_node(1);
  }
  void add_node(int n) {
    const std::string name = "rabbit@" + std::to_string(n);
    state_.apply(NodePut{share(NodeRecord{static_cast<NodeNumber>(n), name, MemberId(256 + n)})});
  }
  void declare(const std::string& type) {
    execute(state_, DeclareQueue{{.vhost = "/", .name = "q", .type = type, .durable = true}});
    add_node(2);
    add_node(3);
  }
  void move_to(const char* node) {
    const amqp::Table elsewhere{{"ha-mode", amqp::Value::text("nodes")},
                                {"ha-params", amqp::Value::array({amqp::Value::text(node)})}};
    state_.apply(PolicyPut{
        share(PolicyRecord{.vhost = "/", .name = "p", .pattern = ".*", .definition = elsewhere})});
  }
  // The queue is wanted on node 2, which then stops.
  void move_to_failing_node(int last_leader) {
    declare("classic");
    move_to("rabbit@2");
    ASSERT_EQ(nodes_after_review(), std::vector{1});
    state_.bootstrapped_queues().add(queue().stored_id, static_cast<NodeNumber>(last_leader));
    ASSERT_EQ(nodes_after_review(), std::vector{2});
    NodeStates states;
    states.set(NodeNumber{2}, NodeState::kSilent);
    state_.set_node_states(states);
  }
  const CatalogQueue& queue() { return *state_.catalog().find_vhost("/")->find_queue("q"); }
  std::vector<int> nodes_after_review() {
    state_.review_replicas();
    state_.complete();
    EXPECT_EQ(state_.commit(), std::nullopt);
    std::vector<int> numbers;
    for (const MemberId each : queue().members) numbers.push_back(static_cast<int>(node_of(each)));
    return numbers;
  }

  TopologyState state_{nullptr, 1};
};

TEST_F(QueueOfOneNode, LeavesItsNodeOnlyAfterItHasHadALeader) {
  declare("classic");
  move_to("rabbit@2");
  EXPECT_EQ(nodes_after_review(), std::vector{1});
  EXPECT_EQ(nodes_after_review(), std::vector{1});
  EXPECT_TRUE(state_.has_put_off_replicas());
  state_.bootstrapped_queues().add(queue().stored_id, NodeNumber{1});
  EXPECT_EQ(nodes_after_review(), std::vector{2});
  EXPECT_FALSE(state_.has_put_off_replicas());
}

TEST_F(QueueOfOneNode, StaysOnItsNodeWhileThatIsDown) {
  move_to_failing_node(2);
  move_to("rabbit@3");
  EXPECT_EQ(nodes_after_review(), std::vector{2});
  state_.set_node_states({});
  EXPECT_EQ(nodes_after_review(), std::vector{3});
}

TEST_F(QueueOfOneNode, FollowsACorrectedPolicyIfItHasNotMovedYet) {
  move_to_failing_node(1);
  move_to("rabbit@3");
  EXPECT_EQ(nodes_after_review(), std::vector{3});
}

TEST_F(QueueOfOneNode, OutlivesTheNodeToWhichItWasToMove) {
  move_to_failing_node(1);
  execute(state_, RemoveNode{"rabbit@2"});
  ASSERT_TRUE(state_.catalog().find_vhost("/")->find_queue("q"));
  EXPECT_THAT(nodes_after_review(), testing::Contains(1));
}

TEST_F(QueueOfOneNode, KeepsItsMembersWhenItsRunningLeaderHasSteppedDown) {
  move_to_failing_node(1);
  state_.bootstrapped_queues().add(queue().stored_id, {});
  move_to("rabbit@3");
  EXPECT_EQ(nodes_after_review(), std::vector{2});
}

TEST_F(QueueOfOneNode, WaitsForTheNodesThatAreDownIfItsLastLeaderIsUnknown) {
  move_to_failing_node(3);
  state_.bootstrapped_queues().remove(queue().stored_id);
  NodeStates states = state_.node_states();
  states.set(NodeNumber{3}, NodeState::kSilent);
  state_.set_node_states(states);
  execute(state_, RemoveNode{"rabbit@2"});
  ASSERT_TRUE(state_.catalog().find_vhost("/")->find_queue("q"));
  EXPECT_EQ(nodes_after_review(), std::vector{3});
}

TEST_F(QueueOfOneNode, OutlivesItsIntendedNodeAlsoIfAllOthersHaveRestarted) {
  move_to_failing_node(3);
  state_.bootstrapped_queues().remove(queue().stored_id);
  execute(state_, RemoveNode{"rabbit@2"});
  EXPECT_TRUE(state_.catalog().find_vhost("/")->find_queue("q"));
}

TEST_F(QueueOfOneNode, LosesAReplicaOnlyAfterItHasHadALeader) {
  declare("quorum");
  ASSERT_GT(nodes_after_review().size(), 1U);
  const ChangeReplica removal{"/", "q", NodeNumber{1}};
  EXPECT_TRUE(execute(state_, removal).refused);
  state_.bootstrapped_queues().add(queue().stored_id, NodeNumber{1});
  EXPECT_FALSE(execute(state_, removal).refused);
}

}  // namespace
}  // namespace coney
