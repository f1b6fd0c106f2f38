#include "persistence/groups/lost_members.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

constexpr MemberId kOne{1}, kTwo{2}, kThree{3};

bool is_lost(MemberId member) {
  return member != kOne;
}

TEST(LostMembers, WhoIsLeftVotesAloneAndKeepsEveryEntry) {
  GroupStart start = bootstrap_group({{kOne, true}, {kTwo, true}, {kThree, true}});
  start.entries.push_back(
      {2, RaftEntry::Kind::kOperations, std::make_shared<const std::string>("x")});
  EXPECT_TRUE(forget_members(start, kOne, is_lost));
  EXPECT_EQ(start.newest_members(), (Members{{kOne, true}}));
  EXPECT_EQ(start.entries.size(), 2u);
  EXPECT_FALSE(forget_members(start, kOne, is_lost));
}

TEST(LostMembers, WhoHadNoVoteGetsOne) {
  GroupStart start;
  start.snapshot = {5, 1, 5, {{kOne, false}, {kTwo, true}}, nullptr};
  EXPECT_TRUE(forget_members(start, kOne, is_lost));
  EXPECT_EQ(start.newest_members(), (Members{{kOne, true}}));
}

TEST(LostMembers, LogOfATimeBeforeTheMemberCameIsItsOwnNow) {
  GroupStart start = bootstrap_group({{kTwo, true}});
  start.entries.push_back(
      {1, RaftEntry::Kind::kMembers, encode_members({{kTwo, true}, {kOne, true}})});
  EXPECT_TRUE(forget_members(start, kOne, is_lost));
  for (const RaftEntry& entry : start.entries) {
    EXPECT_EQ(decode_members(*entry.payload), (Members{{kOne, true}}));
  }
}

TEST(LostMembers, RecordsLeadToTheSameStart) {
  GroupStart start = bootstrap_group({{kOne, true}});
  start.snapshot = {7, 2, 3, {{kOne, true}}, std::make_shared<const std::string>("state")};
  start.term = 4;
  start.vote = kTwo;
  start.commit = 7;
  GroupRecovery recovery;
  for (const GroupRecord& record : records_of(start)) recovery.take(record);
  const GroupStart again = recovery.finish();
  EXPECT_EQ(again.term, 4u);
  EXPECT_EQ(again.vote, kTwo);
  EXPECT_EQ(again.commit, 7u);
  EXPECT_EQ(again.snapshot.index, 7u);
  EXPECT_EQ(*again.snapshot.state, "state");
  EXPECT_EQ(again.entries.size(), 1u);
}

}  // namespace
}  // namespace coney
