// A group of one, and when the members of three speak. What can go wrong is simulated by coney-sim.
#include "broker/replication/raft_group.h"

#include <gtest/gtest.h>

#include <deque>

namespace coney {
namespace {

class Words final : public GroupMachine {
 public:
  void apply(RaftIndex, const RaftEntry& entry) override {
    if (entry.kind == RaftEntry::Kind::kOperations) text += *entry.payload;
  }
  Payload state() const override { return std::make_shared<const std::string>(text); }
  void restore(const Payload& state) override { text = state ? *state : ""; }

  std::string text;
};

Payload word(const char* text) {
  return std::make_shared<const std::string>(text);
}

class GroupOfOne : public ::testing::Test {
 protected:
  GroupOfOne() { start(bootstrap_group({{MemberId{1}, true}})); }

  void start(GroupStart from) {
    records_.clear();
    words_ = Words();
    group_ = std::make_unique<RaftGroup>(MemberId{1}, RaftOptions(), words_, std::move(from), 0);
  }
  void sync() {
    const RaftOutput output = group_->take_output();
    records_.insert(records_.end(), output.records.begin(), output.records.end());
    group_->logged(records_.size(), 0);
  }
  void restart() {
    GroupRecovery recovery(bootstrap_group({{MemberId{1}, true}}));
    for (const GroupRecord& record : records_) recovery.take(record);
    start(recovery.finish());
  }

  // What a recovery would take for committed, if only the newest record were left.
  RaftIndex commit_of_last_record() {
    GroupRecovery recovery(GroupStart{});
    recovery.take(group_->take_output().records.back());
    return recovery.finish().commit;
  }

  Words words_;
  std::unique_ptr<RaftGroup> group_;
  std::vector<GroupRecord> records_;
};

TEST_F(GroupOfOne, LeadsAtOnceAndSurelyWhenItsFirstEntryIsSynced) {
  EXPECT_TRUE(group_->leads());
  EXPECT_FALSE(group_->is_established_leader());
  sync();
  EXPECT_TRUE(group_->is_established_leader());
}

TEST_F(GroupOfOne, AppliesWhatIsSyncedAndNotBefore) {
  sync();
  EXPECT_TRUE(group_->submit(word("a"), 0));
  EXPECT_TRUE(group_->submit(word("b"), 0));
  EXPECT_EQ(words_.text, "");
  sync();
  EXPECT_EQ(words_.text, "ab");
}

TEST_F(GroupOfOne, HasAfterARestartWhatWasApplied) {
  sync();
  group_->submit(word("a"), 0);
  sync();
  const RaftTerm before = group_->term();
  restart();
  sync();
  EXPECT_EQ(words_.text, "a");
  EXPECT_GT(group_->term(), before);
}

TEST_F(GroupOfOne, SaysAgainAllThatIsNeeded) {
  sync();
  group_->submit(word("a"), 0);
  sync();
  group_->submit(word("b"), 0);
  sync();
  records_.clear();
  group_->checkpoint(0);
  records_ = group_->take_output().records;
  restart();
  EXPECT_EQ(words_.text, "ab");
}

TEST_F(GroupOfOne, NeedsNoOlderRecordToKnowThatItsLastEntryIsCommitted) {
  sync();
  group_->submit(word("a"), 0);
  EXPECT_EQ(commit_of_last_record(), group_->last());
  group_->checkpoint(0);
  EXPECT_EQ(commit_of_last_record(), group_->last());
}

TEST_F(GroupOfOne, CallsNoEntryCommittedInAdvanceWhileItGrows) {
  sync();
  const std::array wanted{MemberId{1}, MemberId{2}};
  ASSERT_EQ(group_->change_members(wanted, 0), RaftGroup::Step::kTaken);
  group_->submit(word("a"), 0);
  EXPECT_LT(commit_of_last_record(), group_->last());
}

TEST_F(GroupOfOne, RefusesWhileItIsNotTheLeader) {
  start({});
  EXPECT_FALSE(group_->submit(word("a"), 0));
}

// Messages and syncs take no time. The first member leads.
class GroupOfThree : public ::testing::Test {
 protected:
  struct Node {
    Words words;
    std::unique_ptr<RaftGroup> group;
    std::uint64_t records = 0;
  };

  GroupOfThree() {
    for (unsigned n = 0; n != 3; ++n) {
      const RaftOptions options{.kept_when_shared = 1, .quiesce_after = 2000, .seed = n + 1};
      nodes_[n].group = std::make_unique<RaftGroup>(
          MemberId{n + 1}, options, nodes_[n].words,
          bootstrap_group({{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}}), now_);
    }
    member(1).campaign(now_);
    pass(10'000);
  }

  RaftGroup& member(std::uint64_t id) { return *nodes_[id - 1].group; }
  // Says how many messages arrived meanwhile.
  unsigned pass(Milliseconds time) {
    unsigned messages = 0;
    for (const Milliseconds end = now_ + time; now_ != end; ++now_) {
      for (Node& node : nodes_) messages += turn(node);
    }
    return messages;
  }
  unsigned turn(Node& node) {
    if (node.group->next_tick() <= now_) node.group->tick(now_);
    RaftOutput output = node.group->take_output();
    node.group->logged(node.records += output.records.size(), now_);
    std::erase_if(output.messages, is_held_);
    for (const RaftMessage& each : output.messages)
      member(static_cast<std::uint64_t>(each.to)).receive(each, now_);
    return static_cast<unsigned>(output.messages.size());
  }
  void cut_off(std::uint64_t id) {
    is_held_ = [id](const RaftMessage& each) {
      return each.from == MemberId{id} || each.to == MemberId{id};
    };
  }

  Milliseconds now_ = 1;
  std::array<Node, 3> nodes_;
  std::function<bool(const RaftMessage&)> is_held_ = [](const RaftMessage&) { return false; };
};

TEST_F(GroupOfThree, SaysLittleAtRestAndKeepsItsLeader) {
  const RaftTerm term = member(1).term();
  EXPECT_LE(pass(60'000), 100U);  // awake: 960
  EXPECT_TRUE(member(1).leads());
  EXPECT_EQ(member(1).term(), term);
}

TEST_F(GroupOfThree, LargeEntriesAreSentAgainOnlyWhenTheyWereLost) {
  const std::string large(100'000, 'x');
  unsigned times = 0;
  is_held_ = [&times](const RaftMessage& each) {
    times += each.to == MemberId{3} && !each.list.empty() ? 1 : 0;
    return each.to == MemberId{3};
  };
  ASSERT_TRUE(member(1).submit(word(large.c_str()), now_));
  pass(900);
  EXPECT_EQ(times, 1U);
  cut_off(0);
  pass(1000);
  EXPECT_EQ(nodes_[2].words.text.size(), large.size());
}

TEST_F(GroupOfThree, SendsAMemberThatIsBehindAWindowOfBytesAtATime) {
  const std::string large(100'000, 'x');
  member(1).set_limits({.window = 150'000});
  cut_off(3);
  for (int n = 0; n != 20; ++n) member(1).submit(word(large.c_str()), now_);
  pass(900);
  std::size_t longest = 0, sent = 0;
  is_held_ = [&](const RaftMessage& each) {
    longest = std::max(longest, each.list.size());
    sent += each.list.size();
    return false;
  };
  pass(1000);
  EXPECT_EQ(nodes_[2].words.text.size(), 20 * large.size());
  EXPECT_EQ(longest, 2U);
  EXPECT_EQ(sent, 20U);
}

TEST_F(GroupOfThree, KeepsNoMoreThanItsLimitForAMemberThatIsAway) {
  const std::string large(100'000, 'x');
  member(1).set_limits({.kept = 250'000});
  cut_off(3);
  member(1).lost(MemberId{3}, now_);
  for (int n = 0; n != 20; ++n) member(1).submit(word(large.c_str()), now_);
  pass(100);
  EXPECT_EQ(member(1).kept_bytes() / large.size(), 2U);
  EXPECT_EQ(member(1).unapplied_bytes(), 0U);
}

TEST_F(GroupOfThree, ALateRefusalDoesNotHoldUpLaterEntries) {
  for (const char* text : {"a", "b", "c"}) member(1).submit(word(text), now_);
  pass(10);
  RaftMessage refusal{};
  is_held_ = [&refusal](const RaftMessage& each) {
    if (each.from == MemberId{3} && each.kind == kEngineAppendResult) refusal = each;
    return false;
  };
  member(1).submit(word("d"), now_);
  pass(10);
  refusal.rejected = member(1).last() + 1;
  refusal.index = 1;
  member(1).receive(RaftMessage(refusal), now_);
  member(1).submit(word("e"), now_);
  pass(10);
  EXPECT_EQ(member(3).last(), member(1).last());
}

TEST_F(GroupOfThree, LeaderThatHasRestedAsksBeforeItLeadsAlone) {
  cut_off(1);
  pass(2000);
  member(1).stay_awake(now_);
  EXPECT_FALSE(member(1).holds_lease(now_));
  cut_off(3);
  pass(3);
  EXPECT_TRUE(member(1).holds_lease(now_));
}

TEST_F(GroupOfThree, ElectsAtOnceAlsoWhenOneHearsOfTheLossLater) {
  cut_off(1);
  member(2).lost(MemberId{1}, now_);
  pass(20);
  member(3).lost(MemberId{1}, now_);
  pass(10);
  EXPECT_TRUE(member(2).is_established_leader());
}

TEST_F(GroupOfThree, AnElectionThatFoundNobodyIsRepeatedSoonWhenTheLinkEnds) {
  member(1).stay_awake(now_);
  pass(5);
  is_held_ = [](const RaftMessage&) { return true; };
  pass(3100);
  cut_off(1);
  for (const unsigned id : {2U, 3U}) member(id).lost(MemberId{1}, now_);
  pass(700);
  EXPECT_TRUE(member(2).leads() || member(3).leads());
}

TEST_F(GroupOfThree, AGroupWithoutALeaderElectsOneSoonAfterALinkReturns) {
  is_held_ = [](const RaftMessage&) { return true; };
  member(2).lost(MemberId{1}, now_);
  pass(60'000);
  cut_off(1);
  member(2).linked(now_);
  pass(320);
  EXPECT_TRUE(member(2).leads() || member(3).leads());
}

TEST_F(GroupOfThree, NoMemberIsDemotedInFavourOfOneThatIsGone) {
  cut_off(3);
  member(1).stay_awake(now_);
  member(1).lost(MemberId{3}, now_);
  pass(20);
  EXPECT_EQ(member(1).demote(MemberId{2}, now_), RaftGroup::Step::kNotNow);
  EXPECT_EQ(member(1).demote(MemberId{3}, now_), RaftGroup::Step::kTaken);
}

TEST(MemberOfThree, VotesRightAfterItsStartOnlyIfNoLeaseCanRelyOnIt) {
  Words words;
  const GroupStart start =
      bootstrap_group({{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}});
  RaftGroup candidate(MemberId{2}, {}, words, start, 1), voter(MemberId{3}, {}, words, start, 1);
  candidate.campaign(2);
  candidate.logged(candidate.take_output().records.size(), 2);
  RaftMessage request = candidate.take_output().messages.back();
  request.rejected = 1;  // The election is a hurried one.
  voter.receive(request, 3);
  EXPECT_LT(voter.term(), candidate.term());
  voter.forget_earlier_promises();
  voter.receive(request, 4);
  EXPECT_EQ(voter.term(), candidate.term());
}

TEST_F(GroupOfThree, NobodyWaitsForASuccessorThatLacksEntries) {
  cut_off(2);
  member(1).submit(word("a"), now_);
  pass(5);
  cut_off(1);
  for (const unsigned id : {2U, 3U}) member(id).lost(MemberId{1}, now_);
  pass(20);
  EXPECT_TRUE(member(3).leads());
}

TEST_F(GroupOfThree, KeepsItsLeaderWhileEntriesAreLongOnTheirWay) {
  const RaftTerm term = member(1).term();
  is_held_ = [](const RaftMessage& each) { return !each.overtakes; };
  member(1).submit(word("large"), now_);
  pass(20'000);
  EXPECT_TRUE(member(1).holds_lease(now_));
  EXPECT_EQ(member(1).term(), term);
}

TEST_F(GroupOfThree, CommitsWithoutWaitingForAHeartbeatWhileAMemberIsAway) {
  cut_off(3);
  for (const Milliseconds pause : {100U, 600U, 330U, 900U, 550U, 3000U, 420U}) {
    pass(pause);
    const auto index = member(1).submit(word("a"), now_);
    pass(5);
    EXPECT_EQ(member(1).applied(), index) << pause;
  }
}

TEST_F(GroupOfThree, ForgetsAnEntryWhenAllHaveItAndNotBefore) {
  cut_off(3);
  const Payload entry = word("first");
  member(1).submit(entry, now_);
  member(1).submit(word("second"), now_);
  pass(1000);
  EXPECT_GT(entry.owner().use_count(), 1);
  cut_off(0);
  pass(10'000);
  EXPECT_EQ(nodes_[2].words.text, "firstsecond");
  EXPECT_EQ(entry.owner().use_count(), 1);
}

TEST_F(GroupOfThree, SendsTheStateOnceHoweverMuchComesWhileItIsCopied) {
  const auto submit_many = [this] {
    for (int n = 0; n != 3000; ++n) {
      member(1).submit(word("w"), now_);
      if (n % 100 == 0) pass(2);
    }
  };
  member(1).set_limits({.kept = 100});
  cut_off(3);
  member(1).lost(MemberId{3}, now_);
  submit_many();
  unsigned states = 0;
  is_held_ = [&states](const RaftMessage& each) {
    states += each.kind == kEngineInstall ? 1 : 0;
    return false;
  };
  pass(1000);
  ASSERT_EQ(states, 1U);
  submit_many();
  member(3).installed();
  pass(1000);
  EXPECT_EQ(states, 1U);
  EXPECT_EQ(member(3).applied(), member(1).applied());
}

TEST(MemberOfThree, NoticesNewerEntriesInPlaceOfThoseInItsSnapshot) {
  Words words;
  GroupStart start =
      bootstrap_group({{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}});
  start.term = start.snapshot.term = 2;
  start.snapshot.index = 9;
  RaftGroup group(MemberId{2}, RaftOptions(), words, std::move(start), 0);
  RaftMessage append{};
  append.kind = kEngineAppend;
  append.from = MemberId{1};
  append.term = 3;
  append.index = 5;
  append.index_term = 2;
  append.list = {{2, RaftEntry::Kind::kOperations, word("a")}};
  group.receive(append, 1);
  append.list.push_back({3, RaftEntry::Kind::kOperations, word("b")});
  EXPECT_THROW(group.receive(append, 2), RaftContradiction);
}

// An acceptance would count as having all that the answer's index says. Without any answer, a
// leader would never learn that a non-voter has a newer term.
TEST(MemberOfThree, RefusesLateEntriesFromTheBeginningAndNamesItsTerm) {
  Words words;
  GroupStart start =
      bootstrap_group({{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}});
  start.term = 5;
  RaftGroup group(MemberId{2}, RaftOptions(), words, std::move(start), 0);
  RaftMessage late{};
  late.kind = kEngineAppend;
  late.from = MemberId{1};
  late.term = 3;
  group.receive(late, 1);
  const auto answers = group.take_output().messages;
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_NE(answers[0].rejected, 0U);
  EXPECT_EQ(answers[0].index, 0U);
  EXPECT_EQ(answers[0].term, 5U);
}

// libraft's reaction depends on one byte of a heap address, so many followers exist at once.
TEST(MemberOfThree, KeepsItsLeaderWhenAPreVoteIsAnsweredLate) {
  RaftMessage heartbeat{};
  heartbeat.kind = kEngineAppend;
  heartbeat.from = MemberId{1};
  heartbeat.term = 4;
  RaftMessage answer{};
  answer.kind = kEngineVoteResult;
  answer.version = 2;
  answer.from = MemberId{3};
  answer.term = 5;
  answer.pre_vote = true;
  Words words;
  std::deque<RaftGroup> followers;
  for (int n = 0; n != 4096; ++n) {
    RaftGroup& follower = followers.emplace_back(
        MemberId{2}, RaftOptions(), words,
        bootstrap_group({{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}}), 0);
    follower.receive(heartbeat, 1);
    follower.receive(answer, 2);
    ASSERT_EQ(follower.term(), 4U) << "follower " << n;
    ASSERT_EQ(follower.leader(), MemberId{1});
  }
}

}  // namespace
}  // namespace coney
