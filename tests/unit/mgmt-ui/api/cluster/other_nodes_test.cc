// The managements of two nodes, joined directly.

#include "mgmt-ui/views/cluster/other_nodes.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

constexpr NodeNumber kOne{1}, kTwo{2};
constexpr ConnectionId kClient{ShardId{1}, 4, 2};
constexpr QueueId kQueue{ShardId{1}, 7, 3};

struct Node {
  Node(NodeNumber self, Node* other)
      : others(self, statistics, catalog,
               {[self, other](NodeNumber, const std::string& bytes) {
                  other->others.receive(self, bytes);
                },
                [this](NodeRequest request, Respond respond) {
                  asked.emplace_back(std::move(request), std::move(respond));
                },
                [this](const std::function<void()>& then) {
                  is_slow ? void(late_answer = then) : then();
                },
                [this] { return logins; },
                [this](std::string_view bytes) { logins_of_others += bytes; }}) {
    statistics.join_cluster(self);
  }
  void count(const StatsEvent& event) {
    statistics.take({&event, 1});
    others.share({&event, 1});
  }
  std::uint64_t total(Column column) const { return statistics.tables().node().totals[column]; }

  Statistics statistics;
  Catalog catalog;
  std::vector<std::pair<NodeRequest, Respond>> asked;
  std::string logins, logins_of_others;
  bool is_slow = false;
  std::function<void()> late_answer;
  OtherNodes others;
};

class OtherNodesTest : public testing::Test {
 protected:
  void link(bool is_linked) {
    one_.others.link_changed(kTwo, is_linked);
    two_.others.link_changed(kOne, is_linked);
  }
  static void connect(Node& node) {
    node.count(ConnectionOpened{kClient, std::make_shared<const ConnectionFacts>(ConnectionFacts{
                                             .name = "a -> b", .user = "ann", .vhost = "/"})});
    node.count(ChannelOpened{{kClient, 1}});
  }
  static ChannelUpdate published(std::uint64_t count) {
    return {{kClient, 1}, {.publish = count}, {}};
  }
  static QueueUpdate holding(std::uint64_t ready) {
    return {kQueue,
            std::make_shared<const QueueRecord>(QueueRecord{.vhost = "/", .name = "q"}),
            {},
            {.messages_ready = ready}};
  }
  void ask() {
    one_.others.ask(kTwo,
                    {{.path = {"api", "nodes"}, .query = {{"a", "b"}}}, "ann", {"monitoring"}},
                    [this](const std::optional<Answer>& answer) {
                      statuses_.push_back(answer ? answer->status : 0);
                    });
  }

  Node one_{kOne, &two_}, two_{kTwo, &one_};
  std::vector<unsigned> statuses_;  // 0: no answer
};

TEST_F(OtherNodesTest, LoginsArriveWithANewLinkAndBeforeALoginIsAnswered) {
  one_.logins = "earlier ";
  link(true);
  std::string when_answered;
  one_.others.share_logins("new", [&] { when_answered = two_.logins_of_others; });
  EXPECT_EQ(when_answered, "earlier new");
}

TEST_F(OtherNodesTest, QueuesCountEverywhereWhileTheirNodeIsThere) {
  one_.count(holding(9));
  link(true);
  EXPECT_TRUE(two_.statistics.tables().find(QueueId{shard_of(kOne, 1), 7, 3}));
  EXPECT_EQ(two_.total(kReady), 9U);
  EXPECT_EQ(two_.statistics.own().node().totals[kReady], 0U);
  link(false);
  EXPECT_EQ(two_.total(kReady), 0U);
}

TEST_F(OtherNodesTest, ASlowNodeMissesNewsAndGetsTheStateLater) {
  link(true);
  two_.is_slow = true;
  QueueUpdate update = holding(0);
  update.record = std::make_shared<const QueueRecord>(
      QueueRecord{.vhost = "/", .name = std::string(OtherNodes::kMostUnreadNews / 10, 'q')});
  while (++update.gauges.messages_ready <= 20) one_.count(update);
  EXPECT_EQ(two_.total(kReady), 10U);
  two_.late_answer();
  EXPECT_EQ(two_.total(kReady), 20U);
}

TEST_F(OtherNodesTest, AQueueThatGetsMirrorsCountsOnce) {
  link(true);
  QueueUpdate update = holding(9);
  one_.count(update);
  update.replicated = StoredQueueId{5};
  update.gauges.leader = kTwo;
  one_.count(update);
  two_.count(update);
  EXPECT_EQ(two_.total(kReady), 9U);
  EXPECT_EQ(one_.statistics.own().node().totals[kReady], 0U);
  EXPECT_EQ(two_.statistics.own().node().totals[kReady], 9U);
}

TEST_F(OtherNodesTest, ALinkThatComesBackCountsNothingTwice) {
  link(true);
  connect(one_);
  one_.count(published(100));
  link(false);
  EXPECT_EQ(two_.statistics.tables().channel_count(), 0U);
  link(true);
  one_.count(published(101));
  EXPECT_EQ(two_.statistics.tables().channel_count(), 1U);
  EXPECT_EQ(two_.total(kPublish), 101U);
}

TEST_F(OtherNodesTest, WhatClientsDidWithoutALinkCountsLaterAndInNoRate) {
  connect(one_);
  one_.count(published(100));
  link(true);
  EXPECT_EQ(two_.total(kPublish), 100U);
  one_.count(published(110));
  link(false);
  one_.count(published(150));
  one_.count(ConnectionClosed{kClient, {}});
  link(true);
  EXPECT_EQ(two_.total(kPublish), 150U);
  EXPECT_EQ(two_.statistics.own().node().totals[kPublish], 0U);

  two_.statistics.tables().sample(5000);
  const TotalStats& vhost = *two_.statistics.tables().find_vhost("/");
  EXPECT_EQ(vhost.history.at(10, kPublish), 150U);
  EXPECT_EQ(vhost.history.at(10, kPublish) - vhost.history.at(0, kPublish), 10U);
}

TEST_F(OtherNodesTest, SumsThatAreCutOffCountNothing) {
  connect(one_);
  one_.count(published(100));
  const std::string whole = SharedStatistics(kOne, one_.statistics, one_.catalog).sums();
  SharedStatistics hearing(kTwo, two_.statistics, two_.catalog);
  for (std::size_t size = 0; size != whole.size(); ++size) {
    hearing.take_sums(kOne, whole.substr(0, size));
  }
  hearing.take_sums(kOne, "\x01/" + std::string(8, '\xFF') + "\x7F\x05");  // columns without end
  EXPECT_EQ(two_.total(kPublish), 0U);
  hearing.take_sums(kOne, whole);
  EXPECT_EQ(two_.total(kPublish), 100U);
}

TEST_F(OtherNodesTest, SumsGoOnWhenAnotherNodeStartsAnew) {
  link(true);
  connect(one_);
  one_.count(published(100));
  link(false);
  std::destroy_at(&one_);
  std::construct_at(&one_, kOne, &two_);
  link(true);
  link(false);
  connect(one_);
  one_.count(published(7));
  link(true);
  EXPECT_EQ(two_.total(kPublish), 107U);
}

TEST_F(OtherNodesTest, ConnectionsOfTwoNodesMayHaveOneName) {
  link(true);
  connect(one_);
  connect(two_);
  EXPECT_EQ(two_.statistics.tables().connections().size(), 2U);
  one_.count(ConnectionClosed{kClient, {}});
  link(false);
  link(true);
  ASSERT_EQ(two_.statistics.tables().connections().size(), 1U);
  EXPECT_EQ(two_.statistics.tables().find_connection("a -> b")->id, kClient);
}

TEST_F(OtherNodesTest, ARequestArrivesWithItsCaller) {
  link(true);
  ask();
  const auto& [request, respond] = two_.asked.at(0);
  EXPECT_EQ(request.user, "ann");
  EXPECT_EQ(request.request.parameter("a"), "b");
  EXPECT_FALSE(request.request.peer.local_user);
  respond(no_content());
  EXPECT_EQ(statuses_, std::vector{204U});
}

TEST_F(OtherNodesTest, WhoAsksANodeThatIsSilentOrGoneIsToldOnce) {
  link(true);
  ask();
  for (unsigned n = 0; n != OtherNodes::kPatienceToRead; ++n) one_.others.tick();
  EXPECT_EQ(statuses_.size(), 1U);
  two_.asked.at(0).second(no_content());
  ask();
  link(false);
  ask();
  EXPECT_EQ(statuses_, (std::vector{0U, 0U, 0U}));
}

TEST_F(OtherNodesTest, EventsThatAreCutOffOrUnknownAreLeftOut) {
  const std::string whole = encode_event(holding(9), kOne, {});
  for (std::size_t size = 0; size != whole.size(); ++size) {
    EXPECT_TRUE(decode_events(whole.substr(0, size), kTwo, {}).empty());
  }
  EXPECT_EQ(decode_events("\x02\x7F\x01" + whole, kTwo, {}).size(), 1U);
}

}  // namespace
}  // namespace coney::management
