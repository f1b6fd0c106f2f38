// The topologies of three nodes, linked in memory: what one of them is told is everywhere.

#include "broker/cluster/metadata_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>
#include <thread>

#include "broker/cluster/link_messages.h"
#include "broker/cluster/recovering.h"
#include "broker/topology/catalog_definitions.h"
#include "tests/unit/broker/topology/running_topology.h"

namespace coney {
namespace {

using namespace std::chrono_literals;

class Network;

std::string name_of(NodeNumber number) {
  return "rabbit@" + std::to_string(static_cast<int>(number));
}

// One node from its start to its end; what is on its disk stays.
class Node final : public MetadataLinks {
 public:
  Node(Network& network, NodeNumber number, const std::filesystem::path& directory)
      : network_(network),
        number_(number),
        store_(*MemberStore::open(directory / "cluster.sqlite")),
        topology_(*DefinitionStore::open(directory / "definitions.sqlite"), 2, sink_) {
    EXPECT_EQ(node_of(store_->identity().member), number);
    topology_.join_cluster(store_->identity().member, name_of(number), 1);
    EXPECT_EQ(topology_.load(), std::nullopt);
    version_ = std::make_unique<ClusterVersion>(*store_);
    log_ = std::make_unique<MetadataLog>(*store_, *version_, topology_.catalog(), *this,
                                         topology_.last_entry(), [this] { topology_.wake(); });
    topology_.set_change_log(*log_);
  }
  ~Node() override { topology_.stop(); }

  void send_metadata(NodeNumber to, std::string message) override;
  void set_nodes(std::vector<NodeRecord> nodes) override { EXPECT_TRUE(store_->keep(nodes)); }

  // Once there is a majority.
  void start() {
    while (!topology_.catch_up()) std::this_thread::sleep_for(5ms);
    EXPECT_EQ(topology_.create_defaults({}), std::nullopt);
    topology_.start();
  }
  TopologyAnswer run(TopologyCommand command) {
    topology_.submit(kConnection, std::move(command));
    return sink_.take_answers(1).front();
  }
  ClusterVersion& version() { return *version_; }
  MetadataLog& log() { return *log_; }
  const NodeIdentity& identity() const { return store_->identity(); }
  Catalog& shard() { return sink_.shard(); }
  Topology& topology() { return topology_; }

 private:
  Network& network_;
  const NodeNumber number_;
  std::unique_ptr<MemberStore> store_;
  RecordingSink sink_;
  std::unique_ptr<ClusterVersion> version_;
  std::unique_ptr<MetadataLog> log_;
  Topology topology_;
};

class Network {
 public:
  static constexpr int kMostNodes = 4;

  explicit Network(int size = 3) {
    for (int node = 1; node <= size; ++node) {
      begin(node);
      at(node).start();
    }
  }
  // Those that still run must not send to one that is being destroyed.
  ~Network() {
    for (int node = 1; node <= kMostNodes; ++node) end(node);
  }

  Node& at(int node) { return *nodes_[static_cast<std::size_t>(node)]; }

  void begin(int node) {
    const auto index = static_cast<std::size_t>(node);
    enrol(node);
    auto made =
        std::make_unique<Node>(*this, static_cast<NodeNumber>(node), directories_[index]->path());
    std::lock_guard lock(mutex_);
    nodes_[index] = std::move(made);
    for (std::size_t other = 1; other <= kMostNodes; ++other) {
      if (other == index || !nodes_[other]) continue;
      greet(*nodes_[other], *nodes_[index], index);
      greet(*nodes_[index], *nodes_[other], other);
    }
  }
  void end(int node) {
    std::unique_ptr<Node> ended;
    const auto index = static_cast<std::size_t>(node);
    {
      std::lock_guard lock(mutex_);
      ended = std::move(nodes_[index]);
      for (const auto& other : nodes_) {
        if (other) other->log().disconnected(static_cast<NodeNumber>(node));
      }
    }
  }
  void lose_disk(int node) {
    directories_[static_cast<std::size_t>(node)] =
        std::make_unique<TemporaryDirectory>(memory_directory());
  }
  const std::filesystem::path& directory(int node) {
    return directories_[static_cast<std::size_t>(node)]->path();
  }
  void send(NodeNumber from, NodeNumber to, std::string message) {
    std::lock_guard lock(mutex_);
    const auto& node = nodes_[static_cast<std::size_t>(to)];
    if (node && lets_pass_(kind_of(message))) node->log().receive(from, std::move(message));
  }
  using Filter = std::function<bool(LinkMessage kind)>;
  // The filter sees one message at a time, and must stay valid as long as the network.
  void filter(Filter lets_pass) {
    std::lock_guard lock(mutex_);
    lets_pass_ = std::move(lets_pass);
  }

 private:
  // As it finds its cluster, or founds it.
  void enrol(int node) {
    const auto number = static_cast<NodeNumber>(node);
    const auto index = static_cast<std::size_t>(node);
    const auto store = *MemberStore::open(directories_[index]->path() / "cluster.sqlite");
    if (store->identity().cluster != 0) return;
    const MemberId member = draw_member(number);
    const auto other =
        std::ranges::find_if(nodes_, [](const auto& each) { return each != nullptr; });
    std::vector<NodeRecord> nodes;
    if (other != nodes_.end()) {
      EXPECT_FALSE((*other)->run(AddNode{name_of(number), member}).refused);
      for (const auto& [each, record] : (*other)->shard().nodes()) nodes.push_back(*record);
    }
    EXPECT_TRUE(store->join(1, member, nodes));
  }
  static void greet(Node& node, const Node& other, std::size_t number) {
    node.version().connected(static_cast<NodeNumber>(number), link_version::kCurrent);
    node.log().connected(
        static_cast<NodeNumber>(number),
        {.member = other.identity().member, .incarnation = other.identity().incarnation});
  }

  std::vector<std::unique_ptr<TemporaryDirectory>> directories_ = [] {
    std::vector<std::unique_ptr<TemporaryDirectory>> made(kMostNodes + 1);
    for (auto& each : made) each = std::make_unique<TemporaryDirectory>(memory_directory());
    return made;
  }();
  std::mutex mutex_;
  Filter lets_pass_ = [](LinkMessage) { return true; };
  std::array<std::unique_ptr<Node>, kMostNodes + 1> nodes_;
};

void Node::send_metadata(NodeNumber to, std::string message) {
  network_.send(number_, to, std::move(message));
}

DeclareQueue queue(std::string name) {
  return {.record = {.vhost = "/",
                     .name = std::move(name),
                     .durable = true,
                     .arguments = {{"x-queue-type", amqp::Value::text("classic")}}}};
}

TEST(MetadataLog, WhatIsDeclaredAtOneNodeIsAtTheOthersWithTheAnswer) {
  Network network;
  for (int n = 0; n != 30; ++n) {
    const std::string name = "q" + std::to_string(n);
    EXPECT_FALSE(network.at(n % 3 + 1).run(queue(name)).error);
    const TopologyAnswer again = network.at((n + 1) % 3 + 1).run(queue(name));
    EXPECT_FALSE(again.error);
    EXPECT_TRUE(again.existed) << name;
  }
}

// All at once, and each of them is quicker than the others again and again.
TEST(MetadataLog, NodesThatChangeAtTheSameTimeEndWithTheSame) {
  Network network;
  std::vector<std::thread> clients;
  for (int node = 1; node <= 3; ++node) {
    clients.emplace_back([&network, node] {
      std::mt19937 random(static_cast<unsigned>(node));
      for (int n = 0; n != 60; ++n) {
        const std::string name = "q" + std::to_string(random() % 9);
        const BindingRecord binding{
            "/", "amq.topic", DestinationKind::kQueue, name, std::to_string(random() % 3), {}};
        switch (random() % 4) {
          case 0:
            network.at(node).run(DeleteQueue{"/", name, {}});
            break;
          case 1:
            network.at(node).run(Bind{binding, "guest", kConnection, {}});
            break;
          default:
            network.at(node).run(queue(name));
        }
      }
    });
  }
  for (std::thread& each : clients) each.join();
  for (int node = 1; node <= 3; ++node) network.at(node).run(PutUser{.name = "last"});
  for (int node = 1; node <= 3; ++node) network.at(node).topology().stop();
  const Definitions one = definitions_of(network.at(1).topology().catalog());
  EXPECT_EQ(definitions_of(network.at(2).topology().catalog()), one);
  EXPECT_EQ(definitions_of(network.at(3).topology().catalog()), one);
}

// A new leader gives a turn for the repetition, and all other nodes would wait for that turn.
TEST(MetadataLog, NodeThatHasRepeatedAProposalGivesUpItsTurn) {
  std::atomic<int> proposals = 0;
  std::atomic<LinkMessage> last{};
  Network network;
  network.filter([&](LinkMessage kind) {
    if (kind == LinkMessage::kProposal || kind == LinkMessage::kPass) last = kind;
    return kind != LinkMessage::kProposal || ++proposals > 1;
  });
  // The leader sends no proposal, so a second node is needed if the first one leads.
  for (int node = 3; node != 1 && proposals == 0; --node) {
    EXPECT_FALSE(network.at(node).run(queue("q" + std::to_string(node))).error);
  }
  EXPECT_GE(proposals, 2);
  EXPECT_EQ(last, LinkMessage::kPass);
}

TEST(MetadataLog, NodeThatComesBackHasWhatItMissed) {
  Network network;
  for (const int node : {3, 1}) {
    network.at(2).run(queue("before" + std::to_string(node)));
    network.end(node);
    const std::string name = "meanwhile" + std::to_string(node);
    EXPECT_FALSE(network.at(2).run(queue(name)).error);
    network.begin(node);
    network.at(node).start();
    EXPECT_TRUE(network.at(node).run(queue(name)).existed);
  }
}

TEST(MetadataLog, DeletionThatAQueueHasAgreedToFailsAfterARestartOfItsNode) {
  Network network;
  EXPECT_FALSE(network.at(2).run(queue("q")).error);
  DeleteQueue deletion{"/", "q", network.at(2).shard().find_vhost("/")->find_queue("q")->stored_id};
  const auto restart = [&network](int node) {
    network.end(node);
    network.begin(node);
    network.at(node).start();
  };
  deletion.asked_at = ChangeLog::Clock::now();
  restart(2);
  EXPECT_TRUE(network.at(1).run(deletion).error);
  EXPECT_TRUE(network.at(1).run(queue("q")).existed);

  deletion.asked_at = ChangeLog::Clock::now();
  restart(3);
  EXPECT_FALSE(network.at(1).run(deletion).error);
  EXPECT_FALSE(network.at(1).run(queue("q")).existed);
}

TEST(MetadataLog, NodeThatHasLostItsDiskGetsAllFromTheOthers) {
  Network network;
  network.at(1).run(queue("kept"));
  network.end(1);
  network.lose_disk(1);
  network.begin(1);
  network.at(1).start();
  EXPECT_TRUE(network.at(1).run(queue("kept")).existed);
  EXPECT_FALSE(network.at(1).run(queue("new")).error);
}

TEST(MetadataLog, NodeThatJoinsDoesNotUseTheIdOfADeletedQueueAgain) {
  Network network(2);
  const auto id_at = [&network](int node, const char* name) {
    return network.at(node).shard().find_vhost("/")->find_queue(name)->stored_id;
  };
  network.at(1).run(queue("deleted"));
  const StoredQueueId deleted = id_at(1, "deleted");
  network.at(1).run(DeleteQueue{"/", "deleted", deleted});
  network.begin(3);
  network.at(3).start();
  network.at(3).run(queue("new"));
  EXPECT_GT(id_at(3, "new"), deleted);
}

TEST(MetadataLog, WhoIsLeftGoesOnWithDefinitionsThatAreAheadOfItsLog) {
  Network network;
  network.end(1);
  const std::filesystem::path log = network.directory(1) / "cluster.sqlite";
  std::filesystem::copy(log, log.string() + ".earlier");
  network.begin(1);
  network.at(1).start();
  for (const char* name : {"a", "b", "c", "d"}) network.at(1).run(queue(name));
  for (const int node : {1, 2, 3}) network.end(node);
  std::filesystem::rename(log.string() + ".earlier", log);
  EXPECT_EQ(recover_majority(DataDirectoryPaths(network.directory(1))), std::nullopt);
  network.begin(1);
  ASSERT_TRUE(network.at(1).topology().catch_up());
  network.at(1).start();
  EXPECT_TRUE(network.at(1).run(queue("d")).existed);
}

TEST(MetadataLog, NodeThatWasAloneBringsWhatItHad) {
  const TemporaryDirectory directory(memory_directory());
  {
    Running before(*DefinitionStore::open(directory / "definitions.sqlite"));
    before.start();
    before.topology.submit(kConnection, queue("old"));
    EXPECT_FALSE(before.sink.take_answers(1).front().error);
  }
  Network network(0);
  std::filesystem::copy(directory.path(), network.directory(1),
                        std::filesystem::copy_options::recursive);
  for (const int node : {1, 2}) {
    network.begin(node);
    network.at(node).start();
    EXPECT_TRUE(network.at(node).run(queue("old")).existed) << node;
  }
}

TEST(MetadataLog, OneOfTwoGoesOnWithoutTheOther) {
  Network network(2);
  network.at(2).run(queue("there"));
  network.end(2);
  EXPECT_TRUE(network.at(1).run(queue("new")).error);
  EXPECT_FALSE(network.at(1).run(RemoveNode{name_of(NodeNumber{2})}).error);
  EXPECT_FALSE(network.at(1).run(queue("new")).error);
  network.end(1);
  network.begin(1);
  network.at(1).start();
  EXPECT_TRUE(network.at(1).run(queue("new")).existed);
  EXPECT_FALSE(network.at(1).run(queue("there")).existed) << "it was on the other node";
}

TEST(MetadataLog, WhoIsLeftGoesOnAloneWhenItIsMadeTo) {
  for (const int left : {1, 3}) {
    Network network;
    network.at(2).run(queue("there"));
    for (const int node : {1, 2, 3}) network.end(node);
    EXPECT_EQ(recover_majority(DataDirectoryPaths(network.directory(left))), std::nullopt);
    network.begin(left);
    network.at(left).start();
    EXPECT_TRUE(network.at(left).run(queue("there")).existed) << left;
    EXPECT_FALSE(network.at(left).run(queue("new")).error) << left;
  }
}

TEST(MetadataLog, AReplicatedQueueGoesWithTheLastNodeThatHasIt) {
  Network network(4);
  DeclareQueue replicated = queue("replicated");
  replicated.record.type = "quorum";
  replicated.record.arguments = {{"x-queue-type", amqp::Value::text("quorum")}};
  ASSERT_FALSE(network.at(1).run(replicated).error);
  const auto find = [&](int node) {
    return network.at(node).shard().find_vhost("/")->find_queue("replicated");
  };
  std::set<int> others{1, 2, 3, 4};
  const std::vector<MemberId> members = find(1)->members;
  for (const MemberId member : members) others.erase(static_cast<int>(node_of(member)));
  ASSERT_EQ(others.size(), 1u);
  const int left = *others.begin();
  for (const int node : {1, 2, 3, 4}) network.end(node);
  ASSERT_EQ(recover_majority(DataDirectoryPaths(network.directory(left))), std::nullopt);
  network.begin(left);
  // The server also forgets the lost nodes together, before its topology thread starts.
  for (const MemberId member : members) {
    network.at(left).topology().submit({}, RemoveNode{name_of(node_of(member))});
  }
  network.at(left).start();
  EXPECT_FALSE(network.at(left).run(queue("new")).error);
  EXPECT_FALSE(find(left));
}

TEST(MetadataLog, NumberOfANodeThatHasLeftIsForTheNext) {
  Network network(3);
  network.end(2);
  EXPECT_FALSE(network.at(3).run(RemoveNode{name_of(NodeNumber{2})}).error);
  network.lose_disk(2);
  network.begin(2);
  network.at(2).start();
  EXPECT_FALSE(network.at(2).run(queue("new")).error);
}

TEST(MetadataLog, MaintenanceIsKnownToWhoWasAwayAndEndsWithAStart) {
  Network network;
  const SetMaintenance begin{NodeNumber{2}, true}, end{NodeNumber{2}, false};
  network.end(3);
  EXPECT_FALSE(network.at(1).run(begin).existed);
  network.begin(3);
  network.at(3).start();
  EXPECT_TRUE(network.at(3).run(begin).existed);
  network.end(2);
  EXPECT_TRUE(network.at(3).run(begin).existed);
  network.begin(2);
  network.at(2).start();
  EXPECT_TRUE(network.at(3).run(end).existed);
}

TEST(MetadataLog, MinorityRefusesChangesAndKnowsWhatThereIs) {
  Network network;
  network.at(1).run(queue("there"));
  network.end(2);
  network.end(3);
  EXPECT_TRUE(network.at(1).run(queue("there")).existed);
  EXPECT_TRUE(network.at(1).run(queue("new")).error);
}

}  // namespace
}  // namespace coney
