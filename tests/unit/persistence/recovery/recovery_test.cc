#include "persistence/recovery/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "persistence/groups/publish_sessions.h"
#include "persistence/groups/queue_operations.h"
#include "persistence/recovery/position_set.h"
#include "persistence/segments/segment_directory.h"
#include "persistence/segments/segment_format.h"
#include "persistence/segments/unlisting.h"
#include "tests/support/seed.h"
#include "tests/unit/persistence/log/log_fixture.h"
#include "tests/unit/persistence/segments/segment_fixture.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr StoredQueueId kQueue{1};
constexpr StoredQueueId kOther{2};
constexpr StoredQueueId kNext{100};  // all below it that are not known were deleted

class Recovering : public testing::Test {
 protected:
  void SetUp() override {
    source_ = std::make_unique<PlainSource>(disk_, LogHistory{});
    writer_ = std::make_unique<LogWriter>(*source_, LogPosition{});
    ASSERT_TRUE(writer_->begin_file({}));
  }
  void log(LogBatch& batch) {
    ASSERT_TRUE(write_batch(*writer_, batch));
    ASSERT_TRUE(writer_->sync());
  }
  // Chunks as a store leaves them.
  void store(std::vector<std::shared_ptr<const Chunk>> chunks) {
    SegmentStoreFixture segments(disk_, "/data");
    ASSERT_TRUE(segments.open());
    for (auto& chunk : chunks) ASSERT_TRUE(segments.write(chunk));
    ASSERT_TRUE(segments.sync());
  }
  Recovery recovered() {
    const DataDirectoryPaths paths("/data");
    const StoredQueueId known[] = {kQueue, kOther};
    auto recovery = recover(disk_, paths, {known, kNext}, nullptr);
    EXPECT_TRUE(recovery);
    return recovery ? std::move(*recovery) : Recovery{};
  }
  static std::vector<std::string> texts(const RecoveredQueue& queue) {
    std::vector<std::string> all;
    for (const RecoveredMessage& message : queue.messages) {
      std::string flags = message.facts.redelivered ? "r" : "";
      all.push_back(std::to_string(message.position) + flags + ":" + *message.payload);
    }
    return all;
  }

  FaultFileSystem disk_;
  std::unique_ptr<PlainSource> source_;
  std::unique_ptr<LogWriter> writer_;
};

TEST_F(Recovering, WhatIsInTheLogOnlyComesInOrderWithoutWhatWasSettled) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 6; ++i) batch.publish(kQueue, i, payload("p", std::to_string(i)));
  batch.settle(kQueue, 1, 2);
  batch.returned(kQueue, 4, 1, {1, 1});
  batch.settle(kQueue, 5);
  log(batch);
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  EXPECT_THAT(texts(queue), ElementsAre("0:p0", "3:p3", "4r:p4"));
  EXPECT_EQ(queue.next_position, 6u);
  EXPECT_EQ(queue.count(), 3u);
  EXPECT_THAT(texts(recovery.queues.at(kOther)), IsEmpty());
}

TEST_F(Recovering, TheLastAnnotationsOfAMessageStayUntilItLeaves) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 4; ++i) batch.publish(kQueue, i, payload("", std::to_string(i)));
  for (const QueuePosition i : {0, 1, 3, 9}) batch.annotated(kQueue, i, "older");
  batch.annotated(kQueue, 0, "newer");
  batch.settle(kQueue, 1);
  log(batch);
  store({test_chunk(kQueue, 0, 2)});
  EXPECT_EQ(recovered().queues.at(kQueue).annotations,
            (std::map<QueuePosition, std::string>{{0, "newer"}, {3, "older"}}));
}

// This form is frozen. Releases up to 0.3.0 read it as a body that no queue uses.
TEST_F(Recovering, AnnotationsAreABodyRecordWithTheId0) {
  LogBatch batch;
  batch.publish(kQueue, 300, payload("", "message"));
  batch.body(BodyId{}, payload("\x01\xac\x02", "map"));
  log(batch);
  EXPECT_EQ(recovered().queues.at(kQueue).annotations.at(300), "map");
}

TEST_F(Recovering, AGroupsAnnotationsCountOnceTheyAreCommitted) {
  const auto entry = [](RaftIndex index, const QueueOperation& operation) {
    OperationWriter writer;
    writer.add(operation);
    return EntryRecord{index, index - 1, {1, RaftEntry::Kind::kOperations, writer.take()}};
  };
  LogBatch batch;
  batch.group(kQueue,
              SnapshotRecord{{1, 1, 1, {{MemberId{1}, true}, {MemberId{2}, true}}, nullptr}});
  batch.group(kQueue, entry(2, PublishOperation{at_level(4, 0), {}, {}, {}, "message"}));
  batch.group(kQueue, entry(3, AnnotateOperation{at_level(4, 0), "committed"}));
  batch.group(kQueue, entry(4, AnnotateOperation{at_level(4, 0), "uncommitted"}));
  log(batch);
  EXPECT_EQ(recovered().queues.at(stored_lane(kQueue, 4)).annotations.at(0), "committed");
}

TEST_F(Recovering, AMessageThatWentToSeveralQueuesIsSharedByThem) {
  LogBatch batch;
  batch.body(BodyId{7}, payload("p", "shared"));
  batch.enqueue(kQueue, 3, BodyId{7});
  batch.enqueue(kOther, 9, BodyId{7}, {.time = 8, .counts = {2, 5}, .redelivered = true});
  log(batch);
  Recovery recovery = recovered();
  const auto& one = recovery.queues.at(kQueue).messages;
  const auto& other = recovery.queues.at(kOther).messages;
  ASSERT_THAT(one, SizeIs(1));
  ASSERT_THAT(other, SizeIs(1));
  EXPECT_EQ(one[0].payload, other[0].payload);
  EXPECT_EQ(*one[0].payload, "pshared");
  EXPECT_EQ(other[0].facts, (MessageFacts{8, {2, 5}, true}));
}

TEST_F(Recovering, WhatASegmentHasIsNotTakenFromTheLog) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 15; ++i) batch.publish(kQueue, i, payload("", std::to_string(i)));
  log(batch);
  store({test_chunk(kQueue, 0, 10)});
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  ASSERT_THAT(queue.chunks, SizeIs(1));
  EXPECT_EQ(queue.chunks[0].positions, (PositionRange{0, 9}));
  EXPECT_THAT(queue.chunks[0].lives, IsEmpty());
  EXPECT_THAT(texts(queue), ElementsAre("10:10", "11:11", "12:12", "13:13", "14:14"));
  EXPECT_EQ(queue.count(), 15u);
}

TEST_F(Recovering, WhatTheLogSettledIsGoneFromSegments) {
  store({test_chunk(kQueue, 0, 10), test_chunk(kQueue, 10, 10), test_chunk(kOther, 0, 5)});
  LogBatch batch;
  batch.settle(kQueue, 0, 3);
  batch.settle(kQueue, 5);
  batch.settle(kQueue, 10, 10);
  log(batch);
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  ASSERT_THAT(queue.chunks, SizeIs(1));
  EXPECT_THAT(queue.chunks[0].lives, ElementsAre(PositionRange{3, 4}, PositionRange{6, 9}));
  EXPECT_EQ(queue.chunks[0].count, 6u);
  EXPECT_EQ(queue.next_position, 20u);
  EXPECT_EQ(recovery.queues.at(kOther).count(), 5u);
}

TEST_F(Recovering, AQueueStateSaysWhatLivesWhereverItIs) {
  store({test_chunk(kQueue, 0, 10)});
  LogBatch batch;
  for (QueuePosition i = 10; i < 14; ++i) batch.publish(kQueue, i, payload("", "x"));
  batch.queue_state(kQueue, 14, std::vector<PositionRange>{{8, 8}, {11, 12}});
  batch.publish(kQueue, 14, payload("", "y"));
  batch.settle(kQueue, 12);
  log(batch);
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  ASSERT_THAT(queue.chunks, SizeIs(1));
  EXPECT_THAT(queue.chunks[0].lives, ElementsAre(PositionRange{8, 8}));
  EXPECT_THAT(texts(queue), ElementsAre("11:x", "14:y"));
  EXPECT_EQ(queue.next_position, 15u);
}

TEST_F(Recovering, AMessageThatWasMovedAfterTheQueueStateLives) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 10; ++i) batch.publish(kQueue, i, payload("", "x"));
  batch.queue_state(kQueue, 10, std::vector<PositionRange>{{0, 9}});
  log(batch);
  store({test_chunk(kQueue, 0, 10)});
  Recovery recovery = recovered();
  EXPECT_EQ(recovery.queues.at(kQueue).count(), 10u);
  EXPECT_THAT(texts(recovery.queues.at(kQueue)), IsEmpty());
}

// A chunk that was written around messages that had left may reach the disk before the log does.
TEST_F(Recovering, WhatAChunkLeftOutAndTheLogDoesNotSettleIsNamed) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 6; ++i) batch.publish(kQueue, i, payload("", "x"));
  batch.settle(kQueue, 1);
  log(batch);
  ChunkBuilder builder;
  for (QueuePosition i : {0, 4, 5}) builder.add(i, true, {}, "", "x");
  store({std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable))});
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  EXPECT_EQ(queue.count(), 3u);
  EXPECT_THAT(texts(queue), IsEmpty());
  EXPECT_THAT(queue.unsaid, ElementsAre(PositionRange{2, 3}));
}

TEST_F(Recovering, WhatAChunkHasIsNotNamedAsLeft) {
  LogBatch batch;
  for (QueuePosition i = 0; i < 12; ++i) batch.publish(kQueue, i, payload("", "x"));
  batch.settle(kQueue, 10, 2);
  log(batch);
  ChunkBuilder builder;
  for (QueuePosition i : {0, 1, 2, 3, 4, 6, 7, 8, 9}) builder.add(i, true, {}, "", "x");
  store({std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable)),
         test_chunk(kQueue, 10, 2)});
  Recovery recovery = recovered();
  EXPECT_THAT(recovery.queues.at(kQueue).unsaid, ElementsAre(PositionRange{5, 5}));
}

TEST_F(Recovering, AMessageThatIsLoggedAgainIsThereOnce) {
  LogBatch batch;
  batch.publish(kQueue, 4, payload("", "x"));
  batch.returned(kQueue, 4, 1, {1, 1});
  batch.publish(kQueue, 4, payload("", "x"), {3, {1, 2}, true});
  log(batch);
  Recovery recovery = recovered();
  const auto& messages = recovery.queues.at(kQueue).messages;
  ASSERT_THAT(messages, SizeIs(1));
  EXPECT_EQ(messages[0].facts, (MessageFacts{3, {1, 2}, true}));
}

TEST_F(Recovering, AMessageComesBackWithItsFacts) {
  LogBatch batch;
  batch.publish(kQueue, 4, payload("", "x"), {.time = 99});
  batch.publish(kQueue, 5, payload("", "y"), {.counts = {5, 5}});
  batch.returned(kQueue, 4, 2, {1, 3});
  batch.returned(kQueue, 4, 2, {2, 3});
  log(batch);
  Recovery recovery = recovered();
  const auto& messages = recovery.queues.at(kQueue).messages;
  ASSERT_THAT(messages, SizeIs(2));
  EXPECT_EQ(messages[0].facts, (MessageFacts{99, {2, 3}, true}));
  EXPECT_EQ(messages[1].facts, (MessageFacts{0, {5, 5}, true}));
}

TEST_F(Recovering, TheLogCountsForMessagesInSegments) {
  store({test_chunk(kQueue, 0, 10), test_chunk(kQueue, 10, 10)});
  LogBatch batch;
  batch.returned(kQueue, 3, 10, {1, 1});
  batch.returned(kQueue, 5, 1, {2, 4});
  batch.settle(kQueue, 6);
  batch.queue_state(kQueue, 20, std::vector<PositionRange>{{0, 5}, {7, 19}});
  log(batch);
  Recovery recovery = recovered();
  const auto& chunks = recovery.queues.at(kQueue).chunks;
  ASSERT_THAT(chunks, SizeIs(2));
  EXPECT_THAT(chunks[0].counts,
              ElementsAre(CountedRange{{3, 4}, {1, 1}}, CountedRange{{5, 5}, {2, 4}},
                          CountedRange{{7, 9}, {1, 1}}));
  EXPECT_THAT(chunks[1].counts, ElementsAre(CountedRange{{10, 12}, {1, 1}}));
}

TEST_F(Recovering, WhatARestartLeavesOutIsNotCounted) {
  ChunkBuilder builder;
  for (QueuePosition i = 0; i < 10; ++i) builder.add(i, i % 2 == 0, {}, "", "x", i % 2 != 0);
  store({std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable))});
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  ASSERT_THAT(queue.chunks, SizeIs(1));
  EXPECT_EQ(queue.count(), 5u);
  EXPECT_EQ(queue.chunks[0].written, 10u);
  EXPECT_THAT(queue.chunks[0].lives, IsEmpty());
}

TEST_F(Recovering, WhatARestartLeavesOutDoesNotLiveBesideWhatTheLogSettled) {
  ChunkBuilder builder;
  for (QueuePosition i = 0; i < 6; ++i) builder.add(i, i % 2 == 0, {}, "", "x", i % 2 != 0);
  store({std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable))});
  LogBatch batch;
  batch.settle(kQueue, 2);
  log(batch);
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  ASSERT_THAT(queue.chunks, SizeIs(1));
  EXPECT_THAT(queue.chunks[0].lives, ElementsAre(PositionRange{0, 0}, PositionRange{4, 4}));
  EXPECT_EQ(queue.count(), 2u);
}

TEST_F(Recovering, AChunkOfWhichARestartLeavesAllOutIsLeftBehind) {
  ChunkBuilder builder;
  builder.add(4, false, {}, "", "x", true);
  store({std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable))});
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  EXPECT_EQ(queue.count(), 0u);
  EXPECT_THAT(queue.left_behind, SizeIs(1));
  EXPECT_EQ(queue.next_position, 5u);
}

TEST_F(Recovering, ACopyThatLeavesNothingOutTakesThePlaceOfTheOlderChunk) {
  const auto chunk = [](QueuePosition first, bool leaves_out) {
    ChunkBuilder builder;
    for (QueuePosition i = first; i < 10; ++i) {
      builder.add(i, i % 2 == 0, {}, "", "x", leaves_out && i % 2 != 0);
    }
    return std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable));
  };
  store({chunk(0, true), chunk(2, false)});
  LogBatch batch;
  batch.settle(kQueue, 0, 2);
  log(batch);
  Recovery recovery = recovered();
  const RecoveredQueue& queue = recovery.queues.at(kQueue);
  EXPECT_THAT(queue.chunks, SizeIs(1));
  EXPECT_THAT(queue.messages, IsEmpty());
  EXPECT_EQ(queue.count(), 8u);
}

// One chunk of a queue, which is copied several times while its messages leave.
struct CopiedChunk {
  static constexpr QueuePosition kEnd = 16;

  CopiedChunk(StoredQueueId id, std::mt19937_64& random) : queue(id) {
    for (QueuePosition at = 0; at != kEnd; ++at) {
      live.insert(at);
      if (random() % 3 == 0) transient.insert(at);
    }
  }
  std::shared_ptr<const Chunk> write(const std::set<QueuePosition>& positions) const {
    ChunkBuilder builder;
    for (const QueuePosition at : positions)
      builder.add(at, true, {}, "", "x", transient.contains(at));
    return std::make_shared<const Chunk>(builder.finish(queue, SegmentStream::kDurable));
  }

  StoredQueueId queue;
  std::set<QueuePosition> live, transient;
};

bool is_around(const RecoveredChunk& chunk, QueuePosition position) {
  return chunk.positions.first <= position && position <= chunk.positions.last;
}

bool has(const RecoveredChunk& chunk, QueuePosition position) {
  PositionSet lives;
  for (const PositionRange& range : chunk.lives) lives.add(range);
  return chunk.lives.empty() ? is_around(chunk, position) : lives.contains(position);
}

void expect_in_order_and_whole(const RecoveredQueue& found, const CopiedChunk& history) {
  for (std::size_t n = 1; n < found.chunks.size(); ++n) {
    EXPECT_LT(found.chunks[n - 1].positions.last, found.chunks[n].positions.first);
  }
  for (QueuePosition at = 0; at != CopiedChunk::kEnd; ++at) {
    const bool is_message =
        std::ranges::count(found.messages, at, &RecoveredMessage::position) != 0;
    bool is_in_chunk = false;
    for (const RecoveredChunk& chunk : found.chunks) {
      EXPECT_FALSE(is_message && is_around(chunk, at)) << at;
      is_in_chunk = is_in_chunk || has(chunk, at);
    }
    // A message that is only in memory would not survive the next crash.
    EXPECT_TRUE(is_in_chunk || !history.live.contains(at) || history.transient.contains(at)) << at;
  }
}

TEST_F(Recovering, CopiesOfAChunkComeInOrderWhicheverSettlementsTheLogHasLost) {
  std::mt19937_64 random(test::seed_of_this_run());
  std::vector<CopiedChunk> histories;
  std::vector<StoredQueueId> known;
  std::vector<std::shared_ptr<const Chunk>> chunks;
  LogBatch batch;
  for (std::uint64_t id = 1; id != 1000; ++id) {
    CopiedChunk& history = histories.emplace_back(known.emplace_back(StoredQueueId{id}), random);
    const auto settle = [&](QueuePosition at) {
      history.live.erase(at);
      if (random() % 4 == 0) batch.settle(history.queue, at);
    };
    if (random() % 3 ==
        0) {  // The chunk is written around an older chunk whose messages have left.
      chunks.push_back(history.write({6, 7}));
      settle(6);
      settle(7);
    }
    for (int copy = 0; copy != 3 && !history.live.empty(); ++copy) {
      if (random() % 4 == 0) history.transient.clear();  // The queue gets replicas.
      chunks.push_back(history.write(history.live));
      for (int n = 0; n != 10; ++n) settle(random() % CopiedChunk::kEnd);
    }
  }
  store(chunks);
  log(batch);
  const auto recovery =
      recover(disk_, DataDirectoryPaths("/data"), {known, StoredQueueId{1000}}, nullptr);
  ASSERT_TRUE(recovery);
  for (const CopiedChunk& history : histories) {
    expect_in_order_and_whole(recovery->queues.at(history.queue), history);
    ASSERT_FALSE(HasFailure()) << "queue " << static_cast<std::uint64_t>(history.queue);
  }
}

// A crash while it was being moved.
TEST_F(Recovering, OfTwoCopiesOfAChunkTheOneThatCanBeReadIsTaken) {
  const auto chunk = test_chunk(kQueue, 10);
  const std::uint64_t length = chunk->bytes().size();
  for (const std::uint64_t damaged : {0, 1}) {
    SCOPED_TRACE(damaged);
    disk_.remove("/data/segments/" + segment_name(SegmentNumber{1})).value();
    store({chunk, chunk});
    const std::uint64_t byte =
        SegmentHeader::kBytes + damaged * length + ChunkHeader::kBytes + length / 2;
    disk_.flip_bit("/data/segments/" + segment_name(SegmentNumber{1}), byte * 8);
    Recovery recovery = recovered();
    const RecoveredQueue& queue = recovery.queues.at(kQueue);
    ASSERT_THAT(queue.chunks, SizeIs(1));
    EXPECT_EQ(queue.chunks[0].place.offset, SegmentHeader::kBytes + (1 - damaged) * length);
    EXPECT_EQ(queue.count(), 10u);
    EXPECT_THAT(queue.left_behind, SizeIs(1));
  }
}

TEST_F(Recovering, AFailedReadStopsTheStartOrLosesAndRepeatsNothing) {
  const auto chunk = test_chunk(kQueue, 10);
  // In the other queue, only the second copy has the transient message.
  const auto copy = [](bool leaves_out) {
    ChunkBuilder builder;
    builder.add(0, true, {}, "", "x");
    builder.add(1, false, {}, "", "x", leaves_out);
    builder.add(2, true, {}, "", "x");
    return std::make_shared<const Chunk>(builder.finish(kOther, SegmentStream::kDurable));
  };
  store({chunk, chunk, copy(true), copy(false)});
  const StoredQueueId known[] = {kQueue, kOther};
  for (std::uint64_t n = 0; disk_.faults() == n; ++n) {
    disk_.fail_once(disk_.operations() + n, FaultFileSystem::Fault::kIo);
    const auto recovery = recover(disk_, DataDirectoryPaths("/data"), {known, kNext}, nullptr);
    if (!recovery) continue;
    EXPECT_EQ(recovery->queues.at(kQueue).count(), 10u) << n;
    EXPECT_EQ(recovery->queues.at(kOther).count(), 3u) << n;
  }
}

TEST_F(Recovering, ATransactionWithoutItsCommitDidNotHappen) {
  LogBatch batch;
  batch.publish(kQueue, 0, payload("", "a"));
  batch.begin_tx(TxId{1});
  batch.publish(kQueue, 1, payload("", "b"));
  batch.settle(kQueue, 0);
  batch.end_tx();
  log(batch);
  EXPECT_THAT(texts(recovered().queues.at(kQueue)), ElementsAre("0:a"));
  LogBatch commit;
  commit.commit_tx(TxId{1});
  log(commit);
  EXPECT_THAT(texts(recovered().queues.at(kQueue)), ElementsAre("1:b"));
}

TEST_F(Recovering, WhatIsLeftOfDeletedQueuesIsReleased) {
  constexpr StoredQueueId kDeleted{77};
  store({test_chunk(kDeleted, 0, 10)});
  LogBatch batch;
  batch.publish(kDeleted, 10, payload("", "x"));
  batch.publish(kQueue, 0, payload("", "x"));
  log(batch);
  Recovery recovery = recovered();
  EXPECT_EQ(recovery.queues.size(), 2u);
  EXPECT_EQ(recovery.deleted_queues, 1u);
  ASSERT_THAT(recovery.segments.files, SizeIs(1));
  EXPECT_EQ(recovery.segments.files[0]->live_bytes(), 0u);
}

TEST_F(Recovering, ABodyThatIsDamagedCostsItsMessagesOnly) {
  LogBatch body, rest;
  body.body(BodyId{1}, payload("", "lost"));
  rest.enqueue(kQueue, 0, BodyId{1});
  rest.publish(kQueue, 1, payload("", "kept"));
  log(body);
  log(rest);
  LogBatch later;
  later.settle(kOther, 1);
  log(later);
  disk_.flip_bit("/data/wal/0000000000000001.wal", (4096 + 50) * 8);
  Recovery recovery = recovered();
  EXPECT_EQ(recovery.log.bad_blocks, 1u);
  EXPECT_EQ(recovery.log.last_problem, LogFileNumber{1});
  EXPECT_THAT(texts(recovery.queues.at(kQueue)), ElementsAre("1:kept"));
  EXPECT_EQ(recovery.queues.at(kQueue).next_position, 2u);
}

TEST_F(Recovering, AMemberHasNoPartInWhatTheLogHadBeforeIt) {
  LogBatch batch;
  batch.group(kQueue, VoteRecord{3, MemberId{5}});
  log(batch);
  const StoredQueueId known[] = {kQueue};
  const auto groups = [&](LogFileNumber since) {
    return recover(disk_, DataDirectoryPaths("/data"), {known, kNext, since}, nullptr)->groups;
  };
  EXPECT_EQ(groups(LogFileNumber{1}).at(kQueue).vote, MemberId{5});
  EXPECT_THAT(groups(LogFileNumber{2}), IsEmpty());
}

// Its leader has delivered more than the log knows to be committed: that is placed when it is.
TEST_F(Recovering, AReplicatedQueueEndsWhereItsGroupSays) {
  auto marks = DeliveryMap::open(disk_, "/data/deliveries.map", "/data/quarantine").value();
  for (const StoredQueueId queue : {kQueue, kOther}) {
    DeliveryMarks mark;
    mark.set(marks->slot(queue).value(), 9);
    ASSERT_TRUE(mark.write(*marks));
  }
  LogBatch batch;
  batch.group(kQueue, VoteRecord{3, MemberId{5}});
  log(batch);
  const StoredQueueId known[] = {kQueue, kOther};
  const auto recovery = recover(disk_, DataDirectoryPaths("/data"), {known, kNext}, marks.get());
  ASSERT_TRUE(recovery);
  EXPECT_EQ(recovery->queues.at(kQueue).next_position, 0u);
  EXPECT_EQ(recovery->queues.at(kOther).next_position, 9u);
}

// The leader sends everything from position 4 on again, and the replica must not skip 4 and 5.
LogBatch replica_with_two_messages() {
  OperationWriter operations;
  for (const QueuePosition position : {0, 1}) {
    operations.add(PublishOperation{.position = position, .prefix = "", .data = "m"});
  }
  LogBatch batch;
  const Members members{{MemberId{5}, true}, {MemberId{6}, true}, {MemberId{7}, true}};
  batch.group(kQueue, EntryRecord{1, 0, {1, RaftEntry::Kind::kMembers, encode_members(members)}});
  batch.group(kQueue, EntryRecord{2, 2, {1, RaftEntry::Kind::kOperations, operations.take()}});
  return batch;
}

TEST_F(Recovering, AReplicaEndsInFrontOfAGapThatItsLogDoesNotExplain) {
  store({test_chunk(kQueue, 2, 2), test_chunk(kQueue, 6, 2)});
  LogBatch batch = replica_with_two_messages();
  log(batch);
  const Recovery recovery = recovered();
  EXPECT_EQ(recovery.queues.at(kQueue).count(), 4U);
  EXPECT_EQ(recovery.queues.at(kQueue).next_position, 4U);
}

TEST_F(Recovering, AChunkBehindAGapHidesNoMessageThatGetsItsPositionLater) {
  store({test_chunk(kQueue, 3, 2), test_chunk(kOther, 0, 2)});
  LogBatch batch = replica_with_two_messages();
  log(batch);
  const Recovery first = recovered();
  EXPECT_EQ(recovered().behind_gaps.size(), 1U) << "Recovery itself keeps the chunk.";
  ASSERT_TRUE(unlist_chunks(disk_, first.behind_gaps));
  OperationWriter operations;
  for (const QueuePosition position : {2, 3}) {
    operations.add(PublishOperation{.position = position, .prefix = "", .data = "new"});
  }
  LogBatch later;
  later.group(kQueue, EntryRecord{3, 3, {1, RaftEntry::Kind::kOperations, operations.take()}});
  log(later);
  const Recovery recovery = recovered();
  EXPECT_THAT(texts(recovery.queues.at(kQueue)), ElementsAre("0:m", "1:m", "2:new", "3:new"));
  EXPECT_THAT(recovery.queues.at(kQueue).chunks, IsEmpty());
  EXPECT_EQ(recovery.queues.at(kOther).count(), 2U);
  EXPECT_THAT(recovery.segments.report.errors, IsEmpty());
  EXPECT_THAT(recovery.segments.report.incomplete_files, IsEmpty());
}

TEST_F(Recovering, TheChunksOfADiscardedReplicaHideNoLaterMessageInAnyLane) {
  store({test_chunk(kQueue, 0, 4), test_chunk(kOther, 0, 2),
         test_chunk(stored_lane(kQueue, 3), 0, 1)});
  store({test_chunk(kQueue, 4, 1)});
  const Recovery first = recovered();
  for (const auto& file : first.segments.files) ASSERT_TRUE(unlist_queues(disk_, *file, {kQueue}));
  LogBatch batch = replica_with_two_messages();
  log(batch);
  const Recovery recovery = recovered();
  EXPECT_THAT(texts(recovery.queues.at(kQueue)), ElementsAre("0:m", "1:m"));
  ASSERT_THAT(recovery.segments.chunks, SizeIs(1));
  EXPECT_EQ(recovery.queues.at(kOther).count(), 2U);
  EXPECT_THAT(recovery.segments.report.errors, IsEmpty());
}

// The checkpoint lists the positions 0 to 299, and a later entry settles the first three.
LogBatch checkpoint_of(const Members& members) {
  OperationWriter state, settle;
  state.add(StateOperation{300, {{0, 299}}});
  settle.add(SettleOperation{0, 3});
  std::string bytes;
  PublishSessions().append_to(bytes);
  bytes += *state.take();
  LogBatch batch;
  batch.group(kQueue,
              SnapshotRecord{{1, 1, 1, members, std::make_shared<const std::string>(bytes)}});
  batch.group(kQueue, EntryRecord{2, 2, {1, RaftEntry::Kind::kOperations, settle.take()}});
  return batch;
}

TEST_F(Recovering, AReplicaGetsPlaceholdersForListedMessagesThatNoFileHolds) {
  store({test_chunk(kQueue, 10, 90)});
  LogBatch batch = checkpoint_of({{MemberId{5}, true}, {MemberId{6}, true}});
  log(batch);
  const Recovery recovery = recovered();
  std::vector<PositionRange> placeholders;
  for (const RecoveredChunk& chunk : recovery.queues.at(kQueue).chunks) {
    if (is_placeholder(chunk.place)) placeholders.push_back(chunk.positions);
  }
  EXPECT_EQ(placeholders, (std::vector<PositionRange>{{3, 9}, {100, 227}, {228, 299}}));
  EXPECT_EQ(recovery.queues.at(kQueue).count(), 297U);
}

LogBatch retention_up_to(QueuePosition first) {
  OperationWriter operations;
  operations.add(RetentionOperation{first});
  LogBatch batch;
  batch.group(kQueue, EntryRecord{0, 0, {0, RaftEntry::Kind::kCopied, operations.take()}});
  return batch;
}

TEST_F(Recovering, WhatRetentionHasDeletedNeitherReturnsNorGetsPlaceholders) {
  store({test_chunk(kQueue, 10, 90), test_chunk(kQueue, 250, 50)});
  LogBatch checkpoint = checkpoint_of({{MemberId{5}, true}, {MemberId{6}, true}});
  LogBatch nothing = retention_up_to(0), retention = retention_up_to(200);
  for (LogBatch* batch : {&checkpoint, &nothing, &retention}) log(*batch);
  const Recovery recovery = recovered();
  const auto& chunks = recovery.queues.at(kQueue).chunks;
  ASSERT_THAT(chunks, SizeIs(2));
  EXPECT_TRUE(is_placeholder(chunks[0].place));
  EXPECT_EQ(chunks[0].positions, (PositionRange{200, 249}));
  EXPECT_TRUE(recovery.groups.at(kQueue).has_retention_records);
}

TEST_F(Recovering, ACheckpointAfterADowngradeEndsTheRecordsOfRetention) {
  LogBatch retention = retention_up_to(0);
  LogBatch checkpoint = checkpoint_of({{MemberId{5}, true}, {MemberId{6}, true}});
  for (LogBatch* batch : {&retention, &checkpoint}) log(*batch);
  EXPECT_FALSE(recovered().groups.at(kQueue).has_retention_records);
}

TEST_F(Recovering, ALoneReplicaGetsNoPlaceholders) {
  store({test_chunk(kQueue, 10, 90)});
  LogBatch batch = checkpoint_of({{MemberId{5}, true}});
  log(batch);
  EXPECT_EQ(recovered().queues.at(kQueue).count(), 90U);
}

TEST_F(Recovering, ReadingWithoutRepairChangesNothing) {
  store({test_chunk(kQueue, 0, 10)});
  LogBatch batch, later;
  batch.settle(kQueue, 1);
  later.settle(kQueue, 2);
  log(batch);
  log(later);
  disk_.flip_bit("/data/wal/0000000000000001.wal", (4096 + 50) * 8);
  const std::string log_before = disk_.content("/data/wal/0000000000000001.wal");
  const std::uint64_t bytes = disk_.total_bytes();
  const StoredQueueId known[] = {kQueue};
  auto recovery = recover(disk_, DataDirectoryPaths("/data"), {known, kNext}, nullptr, false);
  ASSERT_TRUE(recovery);
  EXPECT_EQ(recovery->log.bad_blocks, 1u);
  EXPECT_EQ(disk_.content("/data/wal/0000000000000001.wal"), log_before);
  EXPECT_EQ(disk_.total_bytes(), bytes);
}

// ---- the runs and the tracking of streams ----

class RecoveringRuns : public Recovering {
 protected:
  using Ranges = std::vector<PositionRange>;

  static Payload bytes_of(std::initializer_list<QueueOperation> operations) {
    OperationWriter writer;
    for (const QueueOperation& operation : operations) writer.add(operation);
    return writer.take();
  }
  // Each run has ten messages.
  static PublishOperation run_at(QueuePosition first) {
    return {first + 9, {}, {.further = 9}, {}, "run"};
  }
  static TrackOperation id(std::uint64_t value, std::optional<std::uint64_t> follows = {}) {
    return {Tracked::kPublishingId, "p", value, follows};
  }
  static std::shared_ptr<const Chunk> chunk_of_runs(std::initializer_list<QueuePosition> firsts) {
    ChunkBuilder builder;
    for (const QueuePosition first : firsts)
      builder.add(first + 9, true, {.further = 9}, {}, "run");
    return std::make_shared<const Chunk>(builder.finish(kQueue, SegmentStream::kDurable));
  }
  void log_operations(std::initializer_list<QueueOperation> operations) {
    LogBatch batch;
    batch.operations(kQueue, bytes_of(operations));
    log(batch);
  }
  void log_settle(QueuePosition first, std::uint64_t count) {
    LogBatch batch;
    batch.settle(kQueue, first, count);
    log(batch);
  }
  RecoveredQueue stream() { return std::move(recovered().queues.at(kQueue)); }
  std::optional<std::uint64_t> stored_id() {
    return stream().tracking->find(Tracked::kPublishingId, "p");
  }
};

TEST_F(RecoveringRuns, RunsComeFromChunksAndFromTheLogWithAllTheirOffsets) {
  for (const QueuePosition first : {0, 10, 20, 30}) log_operations({run_at(first)});
  log_settle(0, 10);
  store({chunk_of_runs({0, 10}), chunk_of_runs({10, 20})});
  const RecoveredQueue queue = stream();
  ASSERT_THAT(queue.chunks, SizeIs(2));
  EXPECT_EQ(queue.chunks[0].lives, (Ranges{{10, 19}}));
  EXPECT_EQ(queue.chunks[1].lives, (Ranges{{20, 29}}));
  EXPECT_THAT(texts(queue), ElementsAre("39:run"));
  EXPECT_EQ(queue.count(), 30U);
  EXPECT_EQ(queue.count_in_log(), 10U);
  EXPECT_EQ(queue.next_position, 40U);
  EXPECT_FALSE(queue.tracking);
}

TEST_F(RecoveringRuns, TrackingOutlivesItsMessages) {
  log_operations({run_at(0), id(10)});
  log_operations(
      {TrackOperation{Tracked::kOffset, "a", 8}, TrackOperation{Tracked::kOffset, "b", 1}});
  log_operations({TrackOperation{Tracked::kOffset, "a", 3}, TrackOperation{Tracked::kOffset, "b"}});
  log_settle(0, 10);
  EXPECT_EQ(stream().count(), 0U);
  EXPECT_EQ(stream().tracking->all(Tracked::kOffset), (std::vector<TrackedValue>{{"a", 3}}));
  EXPECT_EQ(stored_id(), 10U);
}

TEST_F(RecoveringRuns, AnIdMayFollowOneThatWasLoggedAgainWhenItsFileWasRetired) {
  log_operations({run_at(10), id(20, 10)});
  log_operations({id(10)});
  log_operations({run_at(20), id(30, 20)});
  log_settle(0, 20);
  EXPECT_THAT(texts(stream()), ElementsAre("29:run"));
  EXPECT_EQ(stored_id(), 30U);
}

TEST_F(RecoveringRuns, ARunBehindAFailedWriteGoesAndStaysAway) {
  log_operations({run_at(10), id(20, 10)});
  EXPECT_THAT(texts(stream()), IsEmpty());
  EXPECT_EQ(stream().unsaid, (Ranges{{10, 19}}));
  EXPECT_EQ(stream().next_position, 20U);
  EXPECT_EQ(stored_id(), std::nullopt);
  log_settle(10, 10);
  log_operations({run_at(20), id(10)});
  EXPECT_THAT(texts(stream()), ElementsAre("29:run"));
  EXPECT_EQ(stored_id(), 10U);
}

TEST_F(RecoveringRuns, ARunThatMayHaveBeenConfirmedStaysWithoutItsPredecessor) {
  log_operations({run_at(10), id(20, 10)});
  store({chunk_of_runs({10})});
  log_operations({run_at(20), id(30, 20)});
  EXPECT_EQ(stream().count(), 20U);
  EXPECT_TRUE(stream().has_tracking_gaps);
  EXPECT_EQ(stored_id(), 30U);
}

TEST_F(RecoveringRuns, ARunStaysIfOtherNamesMayHaveDisplacedItsPredecessor) {
  log_operations({run_at(0), id(10)});
  OperationWriter others;
  for (std::size_t n = 0; n != StreamTracking::kMostNames; ++n)
    others.add(TrackOperation{Tracked::kPublishingId, std::to_string(n), 1});
  LogBatch batch;
  batch.operations(kQueue, others.take());
  log(batch);
  log_operations({run_at(10), id(20, 10)});
  EXPECT_EQ(stream().count(), 20U);
}

TEST_F(RecoveringRuns, AGroupHasTheTrackingOfItsSnapshotAndOfCommittedEntries) {
  log_operations({TrackOperation{Tracked::kOffset, "earlier", 1}});
  std::string state;
  PublishSessions().append_to(state);
  state += *bytes_of({StateOperation{20, {{0, 19}}}, id(20)});
  const Members members{{MemberId{1}, true}, {MemberId{2}, true}};
  const auto entry = [](RaftIndex index, Payload operations) {
    return EntryRecord{index, index - 1, {1, RaftEntry::Kind::kOperations, std::move(operations)}};
  };
  LogBatch batch;
  batch.group(kQueue,
              SnapshotRecord{{1, 1, 1, members, std::make_shared<const std::string>(state)}});
  batch.group(kQueue, entry(2, bytes_of({run_at(20), id(30)})));
  batch.group(kQueue, entry(3, bytes_of({run_at(30), id(40)})));
  log(batch);
  store({chunk_of_runs({10})});
  const RecoveredQueue queue = stream();
  EXPECT_THAT(queue.tracking->all(Tracked::kOffset), IsEmpty());
  EXPECT_EQ(stored_id(), 30U);
  ASSERT_THAT(queue.chunks, SizeIs(2));
  EXPECT_TRUE(is_placeholder(queue.chunks[0].place));
  EXPECT_EQ(queue.chunks[0].positions, (PositionRange{0, 9}));
  EXPECT_EQ(queue.next_position, 30U);
}

}  // namespace
}  // namespace coney
