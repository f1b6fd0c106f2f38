#include "persistence/recovery/group_merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/persistence/log/log_fixture.h"

namespace coney {
namespace {

using testing::ElementsAre;

constexpr StoredQueueId kGroup{7};
constexpr QueueLevel kLevel = 4;
const Members kAlone{{MemberId{1}, true}};
const Members kThree{{MemberId{1}, true}, {MemberId{2}, true}, {MemberId{3}, true}};

QueuePosition at(QueuePosition place) {
  return at_level(kLevel, place);
}

PublishOperation publish(QueuePosition place, std::string_view data, PublishOrigin origin = {}) {
  return {at(place), origin, {}, {}, data};
}

Payload bytes_of(std::initializer_list<QueueOperation> operations) {
  OperationWriter writer;
  for (const QueueOperation& operation : operations) writer.add(operation);
  return writer.take();
}

GroupRecord entry(RaftIndex index, RaftIndex commit,
                  std::initializer_list<QueueOperation> operations) {
  return EntryRecord{index, commit, {1, RaftEntry::Kind::kOperations, bytes_of(operations)}};
}

GroupRecord state(RaftIndex index, const Members& members,
                  std::initializer_list<QueueOperation> image) {
  std::string bytes;
  PublishSessions().append_to(bytes);
  return SnapshotRecord{
      {index, 1, 1, members, std::make_shared<const std::string>(bytes.append(*bytes_of(image)))}};
}

class GroupMergeTest : public testing::Test {
 protected:
  void take(std::initializer_list<GroupRecord> records) {
    for (const GroupRecord& record : records) merge_.take(kGroup, record);
  }
  GroupStart finish() { return merge_.finish().at(kGroup); }

  // The lane of the messages, as the log calls it.
  const std::string lane_ = std::to_string(static_cast<std::uint64_t>(stored_lane(kGroup, kLevel)));
  RecordList queues_;
  GroupMerge merge_{queues_};
};

TEST_F(GroupMergeTest, EntriesCountOnceTheyAreCommitted) {
  take({state(1, kThree, {}), entry(2, 1, {publish(0, "a")}), entry(3, 1, {publish(1, "b")})});
  EXPECT_THAT(queues_.lines, ElementsAre());
  take({entry(4, 2, {SettleOperation{at(0), 1}})});
  EXPECT_THAT(queues_.lines, ElementsAre("publish " + lane_ + "/0 |a"));
  const GroupStart start = finish();
  EXPECT_EQ(queues_.lines.size(), 1U) << "the others may have gone another way";
  EXPECT_EQ(start.snapshot.index, 2U);
  EXPECT_EQ(start.entries.size(), 2U);
}

TEST_F(GroupMergeTest, WhatWasAppliedStaysWhenAWholeStateIsToCome) {
  take({state(1, kThree, {}), entry(2, 1, {publish(0, "a")}), entry(3, 1, {publish(1, "b")}),
        EntryRecord{900, 2, {1, RaftEntry::Kind::kCopied, nullptr}},
        state(900, kThree, {StateOperation{at(2), {{at(0), at(1)}}}})});
  EXPECT_THAT(queues_.lines,
              ElementsAre("publish " + lane_ + "/0 |a", "state " + lane_ + "/2 0-1"));
}

TEST_F(GroupMergeTest, AQueueStartsClosedOnlyIfItsCloseWasCommitted) {
  const auto starts_closed = [this] {
    return std::string_view(*finish().snapshot.state).ends_with(*bytes_of({CloseOperation{}}));
  };
  take({state(1, kThree, {}), entry(2, 1, {CloseOperation{}})});
  EXPECT_FALSE(starts_closed());
  take({state(1, kThree, {}), entry(2, 1, {CloseOperation{}}), entry(3, 2, {publish(0, "a")})});
  EXPECT_TRUE(starts_closed());
  take({state(3, kThree, {CloseOperation{}})});
  EXPECT_TRUE(starts_closed());
}

TEST_F(GroupMergeTest, LoneMemberHasAllCommitted) {
  take({state(1, kAlone, {}), entry(2, 1, {publish(0, "a")}),
        entry(3, 1, {SettleOperation{at(0), 1}})});
  const GroupStart start = finish();
  EXPECT_THAT(queues_.lines, ElementsAre("publish " + lane_ + "/0 |a", "settle " + lane_ + "/0-0"));
  EXPECT_EQ(start.snapshot.index, 3U);
  EXPECT_TRUE(start.entries.empty());
}

TEST_F(GroupMergeTest, NextMemberHasTheMessagesAndNoPart) {
  take({state(1, kThree, {}), entry(2, 1, {publish(0, "a")}), entry(3, 2, {publish(1, "b")})});
  merge_.forget_others();
  EXPECT_TRUE(merge_.finish().empty());
  EXPECT_THAT(queues_.lines, ElementsAre("publish " + lane_ + "/0 |a"));
}

TEST_F(GroupMergeTest, NextMemberKeepsWhatNoOtherNodeHas) {
  take({state(1, kAlone, {}), entry(2, 1, {publish(0, "a")})});
  merge_.forget_others();
  EXPECT_EQ(finish().snapshot.index, 2U);
}

// The message is in the entry alone; the state says that it lives.
TEST_F(GroupMergeTest, StateComesBehindTheEntriesThatItCovers) {
  take({entry(2, 1, {publish(0, "a"), publish(1, "b")}),
        state(2, kAlone, {StateOperation{at(2), {{at(1), at(1)}}}})});
  EXPECT_THAT(queues_.lines, ElementsAre("publish " + lane_ + "/0 |a", "publish " + lane_ + "/1 |b",
                                         "state " + lane_ + "/2 1-1"));
}

TEST_F(GroupMergeTest, EntriesCountWhenThoseInFrontHaveLeftTheLog) {
  take({entry(500, 499, {publish(9, "a")}), entry(501, 500, {publish(10, "b")}),
        state(501, kAlone, {StateOperation{at(11), {{at(9), at(10)}}}})});
  EXPECT_EQ(queues_.lines.size(), 3U);
}

TEST_F(GroupMergeTest, NewLeaderReplacesEntriesFromBeforeTheStartOfTheLog) {
  const auto of_term_two = [](RaftIndex index, const QueueOperation& operation) {
    return EntryRecord{index, index - 1, {2, RaftEntry::Kind::kOperations, bytes_of({operation})}};
  };
  take({entry(12, 9, {publish(2, "never committed")}), of_term_two(10, publish(0, "a")),
        of_term_two(11, publish(1, "b")), of_term_two(12, publish(2, "c"))});
  EXPECT_THAT(queues_.lines,
              ElementsAre("publish " + lane_ + "/0 |a", "publish " + lane_ + "/1 |b"));
  EXPECT_EQ(finish().snapshot.index, 11U);
}

TEST_F(GroupMergeTest, QueueThatSpeaksForItselfHasLeftItsGroup) {
  take({state(1, kAlone, {}), entry(2, 1, {publish(0, "a")})});
  merge_.leave(stored_lane(kGroup, kLevel));
  EXPECT_EQ(queues_.lines.size(), 1U);
  EXPECT_TRUE(merge_.finish().empty());
}

TEST_F(GroupMergeTest, OutcomesOfPublishesAreKept) {
  const ProxyId front{NodeNumber{3}, 1};
  take({state(1, kAlone, {}),
        entry(2, 1, {publish(0, "a", {front, 1, 0}), RefuseOperation{{front, 2, 0}}})});
  const GroupStart start = finish();
  encoding::Cursor bytes(*start.snapshot.state);
  const PublishSessions sessions = PublishSessions::read(bytes);
  EXPECT_EQ(sessions.find(front, 1), PublishSessions::Outcome::kStored);
  EXPECT_EQ(sessions.find(front, 2), PublishSessions::Outcome::kRefused);
}

}  // namespace
}  // namespace coney
