#include "persistence/groups/group_recovery.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

EntryRecord entry(RaftIndex index, RaftTerm term, RaftIndex commit = 0) {
  return {index, commit, {term, RaftEntry::Kind::kNothing, nullptr}};
}

SnapshotRecord state(RaftIndex index, RaftTerm term) {
  return {{index, term, 1, {{MemberId{1}, true}}, std::make_shared<const std::string>("state")}};
}

GroupStart recover(const std::vector<GroupRecord>& records) {
  GroupRecovery recovery;
  for (const GroupRecord& record : records) recovery.take(record);
  return recovery.finish();
}

std::vector<RaftTerm> terms(const GroupStart& start) {
  std::vector<RaftTerm> list;
  list.reserve(start.entries.size());
  for (const RaftEntry& one : start.entries) list.push_back(one.term);
  return list;
}

TEST(GroupRecovery, LastVoteHolds) {
  const GroupStart start = recover({VoteRecord{3, MemberId{1}}, VoteRecord{4, MemberId{}}});
  EXPECT_EQ(start.term, 4U);
  EXPECT_EQ(start.vote, MemberId{});
}

TEST(GroupRecovery, EntryOfAnotherTermReplacesThoseBehindIt) {
  const GroupStart start =
      recover({entry(1, 1), entry(2, 1), entry(3, 1), entry(2, 2), entry(3, 2)});
  EXPECT_EQ(terms(start), (std::vector<RaftTerm>{1, 2, 2}));
}

TEST(GroupRecovery, EntrySaidAgainLeavesThoseBehindIt) {
  EXPECT_EQ(terms(recover({entry(1, 1), entry(2, 1), entry(1, 1)})), (std::vector<RaftTerm>{1, 1}));
}

TEST(GroupRecovery, AGapIsReportedUnlessASnapshotFollowsIt) {
  const GroupStart start = recover({state(2, 1), entry(3, 2), entry(6, 2), entry(9, 2)});
  ASSERT_TRUE(start.before_gap);
  EXPECT_EQ(start.before_gap->index, 3U);
  EXPECT_EQ(start.before_gap->term, 2U);
  EXPECT_FALSE(recover({state(2, 1), entry(6, 2), state(5, 2)}).before_gap);
  EXPECT_FALSE(recover({entry(6, 2)}).before_gap);
}

TEST(GroupRecovery, ASnapshotWithoutATermReplacesTheEntries) {
  const GroupStart start = recover({entry(1, 1), state(10, 0)});
  EXPECT_EQ(start.snapshot.index, 10U);
  EXPECT_TRUE(start.entries.empty());
}

TEST(GroupRecovery, StateLeavesWhatFollowsIt) {
  const GroupStart start = recover({entry(1, 1), entry(2, 1), entry(3, 2), state(2, 1)});
  EXPECT_EQ(start.snapshot.index, 2U);
  EXPECT_EQ(terms(start), (std::vector<RaftTerm>{2}));
}

TEST(GroupRecovery, StateOfAnotherHistoryReplacesAll) {
  const GroupStart start = recover({entry(1, 1), entry(2, 1), entry(3, 1), state(2, 2)});
  EXPECT_TRUE(start.entries.empty());
  EXPECT_EQ(start.commit, 2U);
}

TEST(GroupRecovery, PartOfAStateIsWorthThePromiseOfIt) {
  const EntryRecord promise{9, 0, {4, RaftEntry::Kind::kCopied, nullptr}};
  const GroupStart start = recover({VoteRecord{4, MemberId{1}}, entry(1, 1), entry(2, 1), promise});
  ASSERT_TRUE(start.promise);
  EXPECT_EQ(start.promise->index, 9U);
  EXPECT_EQ(start.promise->term, 4U);
  EXPECT_EQ(start.term, 4U);
  EXPECT_EQ(start.snapshot.index, 0U);
  EXPECT_TRUE(start.entries.empty());
}

TEST(GroupRecovery, WholeStateKeepsThePromise) {
  const EntryRecord promise{9, 0, {4, RaftEntry::Kind::kCopied, nullptr}};
  const GroupStart start = recover({entry(1, 1), promise, state(9, 4), entry(10, 4)});
  EXPECT_FALSE(start.promise);
  EXPECT_EQ(start.snapshot.index, 9U);
  EXPECT_EQ(terms(start), (std::vector<RaftTerm>{4}));
}

TEST(GroupRecovery, WhatIsNotThereIsNotCommitted) {
  EXPECT_EQ(recover({entry(1, 1), entry(2, 1, 9)}).commit, 2U);
}

}  // namespace
}  // namespace coney
