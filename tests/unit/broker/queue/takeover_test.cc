#include "broker/queue/replicated/takeover.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

class TakeoverPlan : public testing::Test {
 protected:
  using State = ReplicaReport::State;

  // The group's voters are the nodes from 1 to `voters`.
  ReplicaReport& add(std::size_t node, State state, RaftIndex last = 0, std::size_t voters = 3) {
    ReplicaReport& report = reports_[member(node)];
    report = {state, state >= State::kPartial, 2, 2, last};
    for (std::size_t n = 1; n <= voters; ++n) report.members.push_back({member(n), true});
    return report;
  }
  MemberId successor() const { return plan_takeover(reports_).value_or(Takeover{}).successor; }

  ReplicaReports reports_;
};

TEST_F(TakeoverPlan, LeavesAGroupAloneThatCanElectALeader) {
  add(1, State::kComplete, 10);
  add(2, State::kPartial, 10);
  EXPECT_FALSE(plan_takeover(reports_));
}

TEST_F(TakeoverPlan, LeavesAGroupAloneWhoseNewerMembershipHasAMajority) {
  add(1, State::kComplete, 10);
  add(4, State::kComplete, 20).members = {{member(4), true}};
  EXPECT_FALSE(plan_takeover(reports_));
}

TEST_F(TakeoverPlan, DoesNotCountTheVoteOfABlankReplica) {
  add(1, State::kBlank);
  add(2, State::kComplete, 10);
  EXPECT_EQ(successor(), member(2));
}

TEST_F(TakeoverPlan, ChoosesTheNewestLogAndATermThatNoProxyKnows) {
  add(1, State::kComplete, 20, 5);
  add(2, State::kComplete, 10, 5).last_term = 3;
  add(6, State::kNone).term = 8;
  EXPECT_EQ(successor(), member(2));
  EXPECT_EQ(plan_takeover(reports_)->term, 9U);
}

TEST_F(TakeoverPlan, DiscardsAPartialCopyThatIsAheadOfTheCompleteOne) {
  add(1, State::kPartial, 20);
  EXPECT_EQ(successor(), member(1));
  EXPECT_TRUE(plan_takeover(reports_)->partial_copies.empty());
  add(2, State::kComplete, 10);
  EXPECT_EQ(successor(), member(2));
  EXPECT_EQ(plan_takeover(reports_)->partial_copies, std::vector{member(1)});
}

TEST_F(TakeoverPlan, StartsAgainOnAWantedNodeIfAllReplicasAreBlank) {
  add(1, State::kNone);
  EXPECT_FALSE(plan_takeover(reports_));
  add(2, State::kBlank);
  add(3, State::kBlank).is_wanted = true;
  EXPECT_EQ(successor(), member(3));
}

class SurveyOfThreeNodes : public testing::Test {
 protected:
  SurveyOfThreeNodes() { EXPECT_FALSE(survey_.begin(own_)); }

  std::uint64_t round() const { return std::get<SurveyMessage>(wire_.back().message).round; }
  bool ends_with_answer(std::size_t node, std::uint64_t its_round) {
    return survey_.receive({member(node), its_round, true, others_}, own_).has_value();
  }
  bool ends_with_round() { return !ends_with_answer(2, round()) && ends_with_answer(3, round()); }

  std::deque<OnItsWay> wire_;
  Links links_{1, wire_};
  ReplicaSurvey survey_{links_, Node::kStored};
  ReplicaReport own_{.cluster = links_.whole_cluster()}, others_ = own_;
};

TEST_F(SurveyOfThreeNodes, EndsWhenAllHaveGivenTheSameAnswerTwice) {
  EXPECT_FALSE(ends_with_round());
  for (const std::size_t node : {2U, 3U}) EXPECT_FALSE(ends_with_answer(node, round() - 1));
  EXPECT_TRUE(ends_with_round());
}

TEST_F(SurveyOfThreeNodes, FailsIfAnyReportChanges) {
  for (ReplicaReport* report : {&own_, &others_}) {
    survey_.begin(own_);
    EXPECT_FALSE(ends_with_round());
    ++report->last;
    EXPECT_FALSE(ends_with_round());
  }
}

TEST_F(SurveyOfThreeNodes, FailsIfANodeChangesAfterItsAnswerAndAsksInTurn) {
  EXPECT_FALSE(ends_with_round());
  const std::uint64_t second = round();
  EXPECT_FALSE(ends_with_answer(2, second));
  ReplicaReport changed = others_;
  changed.state = ReplicaReport::State::kBlank;
  survey_.receive({member(2), 77, false, changed}, own_);
  EXPECT_FALSE(ends_with_answer(3, second));
}

TEST_F(SurveyOfThreeNodes, FailsIfTheOthersKnowAFourthNode) {
  others_.cluster.push_back(member(4));
  EXPECT_FALSE(ends_with_round());
  EXPECT_FALSE(ends_with_round());
}

// The consumer on node 3 has got "a" and "b", but the replica there has only "a".
class LastReplica : public QueueNodes {
 protected:
  LastReplica() {
    consume(3);
    publish(1, "a");
    run();
    publish(1, "b");
    while (step()) {
      std::erase_if(wire_, [](const OnItsWay& each) {
        return each.to == number(3) && std::holds_alternative<RaftMessage>(each.message);
      });
    }
    lose(1);
    lose(2);
    publish(3, "c");
  }
};

TEST_F(LastReplica, WaitsForANodeThatIsOnlyDown) {
  node(3).links.forgotten = {number(1)};
  wait(20'000);
  EXPECT_EQ(confirmed(3), 0U);
}

TEST_F(LastReplica, DoesNotMistakeTheAckOfALostMessageForThatOfANewOne) {
  node(3).links.forgotten = {number(1), number(2)};
  wait(5000);
  EXPECT_EQ(confirmed(3), 1U);
  ASSERT_EQ(delivered(3), (std::vector<std::string>{"a", "b", "c"}));
  acknowledge(3, 1);
  wait(500);
  EXPECT_EQ(node(3).queue->report().gauges.messages_unacknowledged, 2U);
  EXPECT_NE(node(3).queue->report().gauges.majority_lost_at, 0U);
}

}  // namespace
}  // namespace coney::test
