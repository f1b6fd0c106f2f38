#include "persistence/groups/member_store.h"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <chrono>
#include <set>
#include <thread>

#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

constexpr NodeNumber kSecond{2};

class MemberStoreTest : public testing::Test {
 protected:
  std::unique_ptr<MemberStore> open() {
    auto store = MemberStore::open(directory_ / "cluster.sqlite");
    return store ? std::move(*store) : nullptr;
  }
  static EntryRecord entry(RaftIndex index, RaftTerm term, const char* bytes) {
    return {index,
            index - 1,
            {term, RaftEntry::Kind::kOperations, std::make_shared<const std::string>(bytes)}};
  }

  TemporaryDirectory directory_{memory_directory()};
};

TEST_F(MemberStoreTest, NodeStaysWhoItIsAndCountsItsStarts) {
  const auto first = open();
  const MemberId member = draw_member(kSecond);
  EXPECT_EQ(node_of(member), kSecond);
  EXPECT_EQ(first->identity().cluster, 0U);
  const std::vector<NodeRecord> nodes = {{NodeNumber{1}, "rabbit@one", draw_member(NodeNumber{1})},
                                         {kSecond, "rabbit@two", member}};
  EXPECT_TRUE(first->join(77, member, nodes));
  const auto second = open();
  EXPECT_EQ(second->identity().member, member);
  EXPECT_EQ(second->identity().cluster, 77U);
  EXPECT_GT(second->identity().incarnation, first->identity().incarnation);
  EXPECT_EQ(second->identity().incarnation % 1024, (first->identity().incarnation + 1) % 1024);
  EXPECT_EQ(second->nodes(), nodes);
}

// Else the others would take what it says for what they had before.
TEST_F(MemberStoreTest, RunsGoOnWhenTheDiskWasLost) {
  const std::uint64_t before = open()->identity().incarnation;
  std::uint64_t after = 0;
  for (int tries = 0; after <= before && tries != 1000; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    after = (*MemberStore::open(directory_ / std::to_string(tries)))->identity().incarnation;
  }
  EXPECT_GT(after, before);
}

TEST_F(MemberStoreTest, RestoredCopiesGetDifferentRunsAlsoAfterAClockWasAhead) {
  constexpr std::uint64_t kAhead = std::uint64_t{1} << 50;
  const std::string put_back = "UPDATE node SET run = " + std::to_string(kAhead);
  ASSERT_TRUE(open());
  std::set<std::uint64_t> runs;
  for (int copies = 0; copies != 5; ++copies) {
    sqlite3* database = nullptr;
    sqlite3_open((directory_ / "cluster.sqlite").c_str(), &database);
    EXPECT_EQ(sqlite3_exec(database, put_back.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
    sqlite3_close(database);
    const std::uint64_t run = open()->identity().incarnation;
    EXPECT_GT(run, kAhead);
    EXPECT_EQ(run % 1024, 1U);
    runs.insert(run);
  }
  EXPECT_GT(runs.size(), 1U);
}

TEST_F(MemberStoreTest, WhoResignsIsAnotherMemberAndInNoCluster) {
  auto store = open();
  const MemberId member = draw_member(kSecond);
  const std::vector<NodeRecord> nodes = {{kSecond, "rabbit@two", member}};
  EXPECT_TRUE(store->join(77, member, nodes));
  const std::vector<GroupRecord> records = {VoteRecord{3, member}};
  EXPECT_TRUE(store->write(records, false));
  EXPECT_TRUE(store->resign(LogFileNumber{9}));
  store = open();
  EXPECT_NE(store->identity().member, member);
  EXPECT_EQ(store->identity().cluster, 0U);
  EXPECT_EQ(store->identity().since, LogFileNumber{9});
  EXPECT_EQ(store->nodes(), nodes);
  EXPECT_FALSE(store->load()->has_value());
}

TEST_F(MemberStoreTest, WhoResignsForgetsTheMarksOfOtherNodes) {
  auto store = open();
  const MemberId other = draw_member(kSecond);
  store->note_mark(other, {5, 6});
  EXPECT_TRUE(store->advance_mark());
  EXPECT_TRUE(store->resign(LogFileNumber{9}));
  EXPECT_EQ(store->mark_of(other).incarnation, 0U);
  store = open();
  EXPECT_EQ(store->mark_of(other).incarnation, 0U);
}

TEST_F(MemberStoreTest, PartInTheGroupIsThereAfterARestart) {
  auto store = open();
  EXPECT_EQ(store->load()->has_value(), false);
  const Members members{{MemberId{5}, true}, {MemberId{6}, false}};
  const RaftSnapshot snapshot{4, 2, 3, members, std::make_shared<const std::string>("all")};
  const std::vector<GroupRecord> records = {VoteRecord{3, MemberId{5}}, SnapshotRecord{snapshot},
                                            entry(5, 2, "lost"), entry(5, 3, "kept"),
                                            entry(6, 3, "last")};
  EXPECT_TRUE(store->write(records, false));
  store = open();
  const GroupStart start = **store->load();
  EXPECT_EQ(start.term, 3U);
  EXPECT_EQ(start.vote, MemberId{5});
  EXPECT_EQ(start.snapshot.members, members);
  EXPECT_EQ(*start.snapshot.state, "all");
  ASSERT_EQ(start.entries.size(), 2U);
  EXPECT_EQ(*start.entries[0].payload, "kept");
  EXPECT_EQ(start.commit, 5U);
}

TEST_F(MemberStoreTest, WhatIsSaidAnewReplacesAll) {
  const auto store = open();
  EXPECT_TRUE(store->write(std::vector<GroupRecord>{VoteRecord{1, {}}, entry(1, 1, "a")}, false));
  EXPECT_TRUE(store->write(std::vector<GroupRecord>{VoteRecord{9, {}}}, true));
  const GroupStart start = **store->load();
  EXPECT_EQ(start.term, 9U);
  EXPECT_TRUE(start.entries.empty());
}

}  // namespace
}  // namespace coney
