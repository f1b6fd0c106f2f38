#include "broker/queue/replicated/chunk_repairs.h"

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

// Node 1 cannot read the positions 10 to 12 of one level.
class ChunkRepairsTest : public testing::Test {
 protected:
  using Places = std::vector<QueuePosition>;
  static constexpr QueueLevel kLevel = 2;

  static RepairRequest request_from(QueuePosition first) {
    return {at_level(kLevel, first), at_level(kLevel, 12)};
  }
  static BrowseSlice slice_with(const Places& places, std::optional<MessagePlace> next = {}) {
    BrowseSlice slice{.next = next};
    for (const QueuePosition place : places) {
      slice.messages.push_back(
          {.place = {kLevel, place}, .message = queue_message("m"), .facts = {.time = place}});
    }
    return slice;
  }
  static BrowseSlice damaged_before(QueuePosition next) {
    return {.failed = true, .is_damaged = true, .next = MessagePlace{kLevel, next}};
  }

  void begin(bool waits = true, MessageRemoval removal = MessageRemoval::kByEntries) {
    repairs_.begin({at_level(kLevel, 10), at_level(kLevel, 12)}, waits, removal, nodes_, 0,
                   [this](ChunkRepairs::Outcome outcome) {
                     EXPECT_FALSE(outcome_);
                     outcome_ = std::move(outcome);
                   });
  }
  void answer(std::size_t node, const BrowseSlice& slice, QueuePosition first = 10) {
    repairs_.receive(number(node), ChunkRepairs::answer(request_from(first), slice).value(),
                     is_current_);
  }
  void pass_time() { repairs_.on_time(nodes_, repairs_.next_time()); }
  Places repaired() const {
    Places places;
    if (!outcome_.value().chunk) return places;
    EXPECT_EQ(outcome_->chunk->header().queue, stored_lane(Node::kStored, kLevel));
    ChunkEntry entry;
    for (ChunkReader reader = outcome_->chunk->read(); reader.next(entry);) {
      EXPECT_EQ(entry.facts.time, entry.position);
      places.push_back(entry.position);
    }
    return places;
  }

  std::deque<OnItsWay> wire_;
  Links links_{1, wire_};
  std::set<NodeNumber> nodes_{number(2), number(3)};
  ChunkRepairs repairs_{&links_, Node::kStored};
  std::optional<ChunkRepairs::Outcome> outcome_;
  bool is_current_ = true;
};

TEST_F(ChunkRepairsTest, OneReplicaWithEveryMessageIsEnough) {
  begin();
  for (const std::size_t node : {2U, 3U}) {
    answer(node, slice_with({10, 11, 12, 13}));
    EXPECT_EQ(repaired(), (Places{10, 11, 12}));
  }
  EXPECT_EQ(repairs_.next_time(), UINT64_MAX);
}

TEST_F(ChunkRepairsTest, ReplicasWithDifferentDamageCompleteEachOther) {
  begin();
  answer(2, damaged_before(12));
  EXPECT_EQ(std::get<RepairRequest>(wire_.back().message).first, at_level(kLevel, 12));
  answer(2, slice_with({12}), 12);
  answer(3, slice_with({10, 11}, MessagePlace{kLevel, 12}));
  EXPECT_EQ(repaired(), (Places{10, 11, 12}));
  EXPECT_TRUE(outcome_->is_whole);
}

TEST_F(ChunkRepairsTest, SettledMessagesDoNotMakeItWaitForAnAbsentReplica) {
  begin();
  answer(2, slice_with({11}, MessagePlace{kLevel - 1, 0}));
  pass_time();
  EXPECT_EQ(repaired(), Places{11});
  EXPECT_TRUE(outcome_->is_whole);
}

TEST_F(ChunkRepairsTest, AStreamGoesOnOnceAllReplicasSayThatRetentionHasDeletedTheMessages) {
  begin(true, MessageRemoval::kByRetention);
  answer(2, slice_with({20}));
  EXPECT_FALSE(outcome_);
  answer(3, slice_with({}));
  EXPECT_EQ(repaired(), Places{});
  EXPECT_TRUE(outcome_->is_whole);
}

TEST_F(ChunkRepairsTest, WaitsForTheLastPossibleCopyUntilItsNodeIsRemoved) {
  begin();
  answer(2, damaged_before(20));
  wire_.clear();
  for (int n = 0; n != 100; ++n) pass_time();
  EXPECT_FALSE(outcome_);
  EXPECT_EQ(std::ranges::count(wire_, number(3), &OnItsWay::to), 100);
  nodes_.erase(number(3));
  pass_time();
  EXPECT_EQ(repaired(), Places{});
}

TEST_F(ChunkRepairsTest, OnlyAReplicaThatKnowsWhatIsSettledGivesUpAtOnceWhatAllLack) {
  for (const bool is_current : {true, false}) {
    is_current_ = is_current;
    outcome_.reset();
    begin();
    answer(2, damaged_before(20));
    answer(3, damaged_before(20));
    EXPECT_EQ(outcome_.has_value(), is_current);
  }
  pass_time();
  EXPECT_EQ(repaired(), Places{});
}

TEST_F(ChunkRepairsTest, SaysWhenOnlyAPartIsLeft) {
  begin();
  answer(2, damaged_before(20));
  answer(3, damaged_before(12));
  answer(3, slice_with({12}), 12);
  EXPECT_EQ(repaired(), Places{12});
  EXPECT_FALSE(outcome_->is_whole);
}

TEST_F(ChunkRepairsTest, APartIsNotTakenForALossBeforeTheReplicaKnowsWhatIsSettled) {
  is_current_ = false;
  begin();
  answer(2, damaged_before(20));
  answer(3, damaged_before(12));
  answer(3, slice_with({12}), 12);
  EXPECT_FALSE(outcome_);
  pass_time();
  EXPECT_EQ(repaired(), Places{12});
}

TEST_F(ChunkRepairsTest, DoesNotWaitIfTheLocalDiskMayRecover) {
  begin(false);
  pass_time();
  EXPECT_EQ(repaired(), Places{});
}

TEST_F(ChunkRepairsTest, AReplicaWhoseDiskMayRecoverDoesNotSayThatItLacksTheMessages) {
  EXPECT_FALSE(ChunkRepairs::answer(request_from(10), {.failed = true}));
}

TEST_F(ChunkRepairsTest, ARunBelongsToTheChunkWithItsLastPosition) {
  BrowseSlice slice = slice_with({11, 20});
  slice.messages[0].facts.further = 5;
  slice.messages[1].facts.further = 8;
  begin(true, MessageRemoval::kByRetention);
  answer(2, slice);
  EXPECT_EQ(repaired(), Places{11});
  EXPECT_EQ(outcome_->chunk->header().positions, (PositionRange{6, 11}));
}

TEST_F(ChunkRepairsTest, OneReplicaShowsThatAllPositionsLieWithinARun) {
  BrowseSlice slice = slice_with({20});
  slice.messages[0].facts.further = 15;
  begin(true, MessageRemoval::kByRetention);
  answer(2, slice);
  EXPECT_EQ(repaired(), Places{});
  EXPECT_TRUE(outcome_->is_whole && outcome_->is_in_run);
}

}  // namespace
}  // namespace coney::test
