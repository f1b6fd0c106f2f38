#include "broker/queue/replicated/last_replica.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

class LastReplica : public testing::Test, public GroupLinks {
 protected:
  static constexpr MemberId kSelf{0x101}, kPartner{0x102}, kSuccessor{0x202}, kThird{0x103};

  ProxyId self() const override { return {node_of(kSelf), 1}; }
  MemberId member() const override { return kSelf; }
  const std::set<NodeNumber>& nodes() const override { return linked_; }
  MemberId member_of(NodeNumber node) const override {
    for (const MemberId id : cluster_) {
      if (node_of(id) == node) return id;
    }
    return {};
  }
  void send(NodeNumber /*to*/, StoredQueueId /*queue*/, const GroupMessage& /*message*/) override {}

  bool may_lead() const { return has_lost_only_partner(place_, members_); }

  std::vector<MemberId> cluster_{kSelf, kSuccessor, kThird};
  std::set<NodeNumber> linked_{node_of(kSelf), node_of(kPartner), node_of(kThird)};
  ReplicaPlacement place_{this, {kSelf, kPartner}};
  Members members_{{kSelf, true}, {kPartner, true}};
};

TEST_F(LastReplica, LeadsWhenItsPartnerHasLostItsDiskOrIsForgotten) {
  EXPECT_TRUE(may_lead());
  members_.push_back({kSuccessor, false});
  EXPECT_TRUE(may_lead());
  cluster_ = {kSelf, kThird};
  EXPECT_TRUE(may_lead());
}

TEST_F(LastReplica, WaitsForANodeThatIsOnlyDown) {
  linked_.erase(node_of(kPartner));
  EXPECT_FALSE(may_lead());
  cluster_ = {kSelf, kPartner};
  EXPECT_FALSE(may_lead());
}

TEST_F(LastReplica, WaitsIfAThirdNodeMayHaveBecomeAVoter) {
  members_.push_back({kThird, false});
  EXPECT_FALSE(may_lead());
  members_.pop_back();
  place_.nodes.push_back(kThird);
  EXPECT_FALSE(may_lead());
}

TEST_F(LastReplica, WaitsIfTwoLostVotersHadAMajority) {
  members_.push_back({kThird, true});
  cluster_ = {kSelf, kSuccessor};
  EXPECT_FALSE(may_lead());
}

TEST_F(LastReplica, WaitsIfItHasGivenUpItsVote) {
  members_.push_back({kSelf, false});
  EXPECT_FALSE(may_lead());
}

TEST_F(LastReplica, KeepsItsEntriesWithoutARecordOfTheMembersOnlyOnTheLastNode) {
  GroupStart damaged;
  damaged.snapshot.index = 9;
  damaged.entries.push_back({3, RaftEntry::Kind::kNothing, nullptr});
  EXPECT_TRUE(start_from_log(place_, damaged).discards_messages);
  cluster_ = {kSelf};
  const ReplicaStart start = start_from_log(place_, damaged);
  EXPECT_FALSE(start.discards_messages);
  EXPECT_EQ(start.group.entries.size(), 1U);
  EXPECT_EQ(start.group.newest_members(), (Members{{kSelf, true}}));
  EXPECT_GE(start.group.term, 3U);
}

}  // namespace
}  // namespace coney
