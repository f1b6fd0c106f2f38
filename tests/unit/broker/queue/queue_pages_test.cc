#include "broker/queue/paging/queue_pages.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "amqp/properties.h"
#include "broker/queue/core/queue_core.h"

namespace coney {
namespace {

MessageRef message(std::size_t size) {
  const std::string body(size, 'x');
  std::string header;
  amqp::encode_content_header(header, body.size(), amqp::PropertyList{});
  MessageBuilder builder("", "q", header, body.size(), true);
  builder.append(body);
  return builder.finish();
}

// A queue of persistent messages, and a disk that does at once what it is asked to do.
class QueuePagesTest : public testing::Test, public QueueSink, public QueueDisk {
 protected:
  bool admit(const ConsumerOptions&) override { return admits_; }
  void dead_letter(DeadLetter) override {}
  void deliver(const ConsumerKey&, const ConsumerOptions&, QueuePosition, const MessageFacts&,
               MessageRef) override {
    ++delivered_;
  }
  void write(ChunkNumber number, std::shared_ptr<const Chunk> chunk) override {
    auto file = std::make_shared<SegmentFile>(chunk->header().stream, SegmentNumber{1}, "");
    const auto length = static_cast<std::uint32_t>(chunk->bytes().size());
    file->add(length);
    files_.push_back(file);
    chunks_[file.get()] = std::move(chunk);
    written_.push_back({number, ChunkRef{file, 0, length}});
  }
  void read(ChunkNumber number, const ChunkRef& place) override {
    to_read_.push_back({number, place});
  }
  void lost(std::uint64_t messages, const StorageError&) override { lost_ += messages; }
  void stopped_at(QueuePosition position, std::string_view) override { stops_.push_back(position); }

  void finish_writes() {
    for (auto& [number, place] : std::exchange(written_, {})) pages_.written(number, place);
  }
  void finish_reads() {
    for (auto& [number, place] : std::exchange(to_read_, {})) {
      pages_.read(number, chunks_.at(place.file.get()));
    }
  }
  // Chunks of one message each, none of which is needed soon.
  void page_out(int chunks) {
    for (int n = 0; n != 20'000; ++n) core_.publish(message(10), true);
    const std::uint64_t keep = lane_.resident_bytes();
    for (int n = 0; n != chunks; ++n) core_.publish(message(300'000), true);
    for (int n = 0; n != chunks; ++n) pages_.page_out(keep);
    finish_writes();
  }

  std::vector<std::shared_ptr<SegmentFile>> files_;
  std::map<SegmentFile*, std::shared_ptr<const Chunk>> chunks_;
  std::vector<std::pair<ChunkNumber, ChunkRef>> written_, to_read_;
  std::uint64_t lost_ = 0, delivered_ = 0;
  std::vector<QueuePosition> stops_;
  bool admits_ = false;
  QueueCore core_{*this};
  MessageLane& lane_ = core_.lanes().at(0);
  QueuePages pages_{lane_, *this, StoredQueueId{1}};
};

TEST_F(QueuePagesTest, WhatIsMovedToAnotherFileDoesNotStayInMemory) {
  page_out(3);
  ASSERT_EQ(files_.size(), 3u);
  const auto old = files_[1];
  pages_.leave(old);
  EXPECT_TRUE(pages_.is_leaving(old));
  finish_reads();
  finish_writes();
  EXPECT_FALSE(pages_.is_leaving(old));
  pages_.left(old);
  EXPECT_EQ(old->live_bytes(), 0u);
  // This disk has the only reference.
  for (const auto& [file, chunk] : chunks_) EXPECT_EQ(chunk.use_count(), 1);
}

TEST_F(QueuePagesTest, SpilledMessagesAreRewrittenToDurableChunksOneFileAtATime) {
  for (int n = 0; n != 3; ++n) core_.publish(message(300'000), false);
  for (int n = 0; n != 2; ++n) pages_.page_out(0);
  finish_writes();
  const auto spilled = files_;
  ASSERT_EQ(spilled.size(), 2u);
  pages_.keep_transient_messages();
  for (const auto& file : spilled) {
    ASSERT_EQ(pages_.file_to_rewrite(), file);
    pages_.rewrite(file);
    finish_reads();
    finish_writes();
    EXPECT_EQ(files_.back()->stream(), SegmentStream::kDurable);
    EXPECT_EQ(chunks_.at(files_.back().get())->header().left_out, 0);
    EXPECT_TRUE(pages_.has_unkept_messages());  // The copy is not synced yet.
    EXPECT_EQ(pages_.file_to_rewrite(), nullptr);
    pages_.left(file);
    EXPECT_EQ(file->live_bytes(), 0u);
  }
  EXPECT_FALSE(pages_.has_unkept_messages());
}

// The log takes no ranges that overlap.
TEST_F(QueuePagesTest, WhatIsDroppedInAnOpenTransactionLivesOnce) {
  page_out(2);
  const PagedRange dropped = lane_.first_paged();
  lane_.drop_first_paged();
  pages_.departing({dropped.first, dropped.last - dropped.first + 1});
  EXPECT_EQ(pages_.live_positions(), (std::vector<PositionRange>{{0, 20'001}}));
  pages_.departed({dropped.first, dropped.last - dropped.first + 1});
  EXPECT_EQ(pages_.live_positions(), (std::vector<PositionRange>{{0, 19'999}, {20'001, 20'001}}));
}

TEST_F(QueuePagesTest, AMessageThatWasDroppedAndIsNotYetCommittedCannotBeRemoved) {
  page_out(2);
  const PagedRange dropped = lane_.first_paged();
  lane_.drop_first_paged();
  pages_.departing({dropped.first, dropped.last - dropped.first + 1});
  EXPECT_TRUE(pages_.remove({{dropped.first, 300'000, true}}).empty());
  EXPECT_EQ(lane_.paged_count(), 1U);
}

TEST_F(QueuePagesTest, ARemovalThatIsCommittedAfterAPageOutTakesNoOtherMessageAlong) {
  lane_.leave_in_two_steps();
  for (int n = 0; n != 5; ++n) core_.publish(message(10), true);
  core_.remove(0, {{.position = 2}});
  for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departing(run);
  while (lane_.resident_count() != 1) pages_.page_out(0);
  finish_writes();
  pages_.left_group({2, 1});
  EXPECT_EQ(pages_.live_positions(), (std::vector<PositionRange>{{0, 1}, {3, 4}}));
  pages_.left_group({1, 1});
  pages_.left_group({3, 1});
  EXPECT_EQ(pages_.live_positions(), (std::vector<PositionRange>{{0, 0}, {4, 4}}));
}

TEST_F(QueuePagesTest, AMessageThatHasLeftItsGroupDoesNotComeBackWithItsChunk) {
  for (int n = 0; n != 5; ++n) core_.publish(message(10), true);
  pages_.store(5);
  finish_writes();
  pages_.left_group({2, 1});
  pages_.page_out(0);
  ASSERT_TRUE(lane_.is_paged());
  EXPECT_EQ(pages_.live_positions(), (std::vector<PositionRange>{{0, 1}, {3, 4}}));
  pages_.read_ahead();
  finish_reads();
  pages_.read_ahead();
  EXPECT_FALSE(lane_.is_paged());
  EXPECT_EQ(lane_.ready_count(), 4U);
}

TEST_F(QueuePagesTest, MessagesThatAreSaidToLeaveTwiceDoNotTakeTheirChunkAlong) {
  for (int n = 0; n != 5; ++n) core_.publish(message(10), true);
  pages_.store(5);
  finish_writes();
  pages_.left_group({0, 3});
  pages_.left_group({0, 4});
  EXPECT_NE(files_.at(0)->live_bytes(), 0U);
  pages_.left_group({0, 5});
  EXPECT_EQ(files_.at(0)->live_bytes(), 0U);
}

TEST_F(QueuePagesTest, MovedMessagesAreReadFromTheirNewFile) {
  page_out(1);
  pages_.leave(files_[0]);
  finish_reads();
  finish_writes();
  pages_.left(files_[0]);
  chunks_.erase(files_[0].get());
  while (core_.get(true)) {
  }
  pages_.read_ahead();
  finish_reads();
  pages_.read_ahead();
  EXPECT_TRUE(core_.get(true));
  EXPECT_EQ(lost_, 0u);
}

// A crash may leave the old place, with all that has left.
TEST_F(QueuePagesTest, WhatLeftBeforeAMoveIsAGapAsLongAsTheOldPlaceIsThere) {
  for (int n = 0; n != 10; ++n) core_.publish(message(10), true);
  pages_.store(lane_.end());
  finish_writes();
  EXPECT_FALSE(pages_.has_gaps());
  for (int n = 0; n != 5; ++n) core_.get(true);
  for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departed(run);
  EXPECT_TRUE(pages_.has_gaps());
  pages_.leave(files_[0]);
  finish_reads();
  finish_writes();
  EXPECT_TRUE(pages_.has_gaps());
  pages_.left(files_[0]);
  EXPECT_TRUE(pages_.has_gaps());
  chunks_.erase(files_[0].get());
  files_[0].reset();
  EXPECT_FALSE(pages_.has_gaps());
}

TEST_F(QueuePagesTest, TheNextMessageStaysHoweverLargeItIs) {
  for (int n = 0; n != 3; ++n) core_.publish(message(300'000), true);
  pages_.page_out(1000);
  EXPECT_EQ(lane_.first_paged().first, 1u);
  EXPECT_FALSE(core_.lanes().is_stalled());
}

TEST_F(QueuePagesTest, WhatStandsBetweenTrackedMessagesGoesAlongWithThem) {
  for (int n = 0; n != 100; ++n) core_.publish(message(10), n % 2 == 1);
  pages_.store(lane_.end());
  ASSERT_EQ(written_.size(), 1u);
  const ChunkHeader& header = chunks_.at(files_[0].get())->header();
  EXPECT_EQ(header.positions, (PositionRange{1, 99}));
  EXPECT_EQ(header.count, 99u);
  EXPECT_EQ(header.left_out, 49u);
  EXPECT_EQ(header.stream, SegmentStream::kDurable);
  finish_writes();
  pages_.page_out(0);
  pages_.read_ahead();
  finish_reads();
  pages_.read_ahead();
  for (QueuePosition at = 0; at != 100; ++at) EXPECT_EQ(core_.get(true)->position, at);
  for (const PositionRun& run : lane_.departures()) pages_.departed(run);
  EXPECT_TRUE(pages_.empty());
  EXPECT_EQ(files_[0]->live_bytes(), 0u);
}

TEST_F(QueuePagesTest, ManyMessagesBetweenTwoTrackedOnesStayOutOfTheirChunks) {
  core_.publish(message(10), true);
  for (int n = 0; n != 10'000; ++n) core_.publish(message(100), false);
  core_.publish(message(10), true);
  pages_.store(lane_.end());
  ASSERT_EQ(written_.size(), 2u);
  for (const auto& [file, chunk] : chunks_) EXPECT_EQ(chunk->header().count, 1u);
}

TEST_F(QueuePagesTest, ARestartBringsBackNothingButWhatWasTracked) {
  for (int n = 0; n != 9; ++n) core_.publish(message(10), n % 2 == 0);
  pages_.store(lane_.end());
  const auto [number, place] = written_.at(0);
  QueueCore again(*this);
  MessageLane& lane = again.lanes().at(0);
  QueuePages pages(lane, *this, StoredQueueId{1});
  lane.restore(0, 9);
  pages.restore({place, {0, 8}, 5, 9, {}, {}}, 0);
  lane.restored();
  to_read_.clear();
  pages.read_ahead();
  ASSERT_EQ(to_read_.size(), 1u);
  pages.read(to_read_[0].first, chunks_.at(place.file.get()));
  pages.read_ahead();
  EXPECT_EQ(again.ready_count(), 5u);
  for (QueuePosition at = 0; at != 10; at += 2) EXPECT_EQ(again.get(true)->position, at);
  for (const PositionRun& run : lane.departures()) pages.departed(run);
  EXPECT_TRUE(pages.empty());
}

TEST_F(QueuePagesTest, CountsOfMessagesThatChunksHaveAreTold) {
  for (int n = 0; n != 4; ++n) core_.publish(message(10), true);
  pages_.store(lane_.end());
  finish_writes();
  for (int n = 0; n != 3; ++n) core_.get(false);
  core_.requeue(1, 2, Return::kFailed);
  EXPECT_EQ(pages_.counts(), (std::vector<CountedRange>{{{1, 2}, {1, 1}}}));
}

TEST_F(QueuePagesTest, DamagedChunkIsGivenUpAndTheRestGoesOn) {
  page_out(2);
  while (core_.get(true)) {
  }
  pages_.read_ahead();
  ASSERT_EQ(to_read_.size(), 2u);
  pages_.read(to_read_[0].first, StorageError{StorageErrorCode::kCorrupt, "damaged"});
  to_read_.erase(to_read_.begin());
  finish_reads();
  pages_.read_ahead();
  EXPECT_EQ(lost_, 1u);
  EXPECT_TRUE(core_.get(true));
  EXPECT_FALSE(core_.get(true));
}

TEST_F(QueuePagesTest, AMessageOfANewerVersionStaysOnDisk) {
  ChunkBuilder builder;
  builder.add(0, true, {}, "\x7F________", "newer");
  const auto chunk =
      std::make_shared<const Chunk>(builder.finish(StoredQueueId{1}, SegmentStream::kDurable));
  write(ChunkNumber{}, chunk);
  lane_.restore(0, 1);
  pages_.restore({.place = written_[0].second, .positions = {0, 0}, .count = 1, .written = 1}, 0);
  lane_.restored();
  for (int n = 0; n != 3; ++n) {
    pages_.read_ahead();
    finish_reads();
  }
  EXPECT_EQ(stops_, std::vector<QueuePosition>{0});
  EXPECT_EQ(lost_, 0u);
  EXPECT_TRUE(lane_.departures().empty());
  EXPECT_TRUE(pages_.is_paged_out(0));
}

class ByteLimitTest : public QueuePagesTest {
 protected:
  static constexpr std::uint64_t kCount = 30'000, kSize = 10;

  void limit_to(std::uint64_t bytes, Overflow overflow = Overflow::kDropHead) {
    QueueSettings settings;
    settings.max_length_bytes = static_cast<std::int64_t>(bytes);
    settings.overflow = overflow;
    pages_.take_settings(settings);
    core_.change_settings(std::make_shared<const QueueSettings>(settings));
  }
  // Gives the queue the chunks that an earlier one has written.
  void restart() {
    QueueCore before(*this);
    QueuePages pages(before.lanes().at(0), *this, StoredQueueId{1});
    for (std::uint64_t n = 0; n != kCount; ++n) before.publish(message(kSize), true);
    pages.store(kCount);
    lane_.restore(0, kCount);
    for (const auto& [number, place] : std::exchange(written_, {})) {
      const ChunkHeader header = chunks_.at(place.file.get())->header();
      pages_.restore({place, header.positions, header.count, header.count, {}, {}}, 0);
    }
    lane_.restored();
  }
  void finish_disk_work() {
    do {
      finish_reads();
      for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departed(run);
      pages_.read_ahead();
      pages_.measure_next();
    } while (!to_read_.empty() || !lane_.departures().empty());
  }
};

TEST_F(ByteLimitTest, AFullQueueKeepsAllMessagesInARestartAndThenDropsOneForEachNewOne) {
  limit_to(kCount * kSize);
  restart();
  finish_disk_work();
  EXPECT_EQ(core_.ready_count(), kCount);
  EXPECT_EQ(core_.ready_bytes(), kCount * kSize);
  EXPECT_GT(lane_.paged_count(), kCount / 2);
  EXPECT_EQ(chunks_.at(files_.back().get()).use_count(), 1);
  core_.publish(message(kSize), true);
  EXPECT_EQ(core_.get(true)->position, 1U);
}

TEST_F(ByteLimitTest, ALimitThatIsSetAfterARestartDropsOnlyTheExcess) {
  restart();
  finish_disk_work();
  limit_to(7'000 * kSize);
  finish_disk_work();
  EXPECT_EQ(core_.ready_count(), 7'000U);
}

TEST_F(ByteLimitTest, AQueueThatRefusesPublishesFindsItsRoomAfterARestart) {
  limit_to((kCount + 1) * kSize, Overflow::kRejectPublish);
  restart();
  EXPECT_TRUE(core_.refuses(kSize + 1));
  finish_disk_work();
  EXPECT_TRUE(core_.refuses(kSize + 1));
  EXPECT_FALSE(core_.refuses(kSize));
}

TEST_F(ByteLimitTest, APagedMessageThatAnotherReplicaHasRemovedMakesRoom) {
  limit_to(kCount * kSize);
  restart();
  finish_disk_work();
  pages_.remove({{kCount - 1, 0, true}});
  core_.publish(message(kSize), true);
  finish_disk_work();
  EXPECT_EQ(core_.ready_count(), kCount);
  EXPECT_EQ(core_.ready_bytes(), kCount * kSize);
}

TEST_F(ByteLimitTest, MeasuringContinuesWhenTheLimitIsRemoved) {
  limit_to(kCount * kSize);
  restart();
  pages_.take_settings({});
  finish_disk_work();
  EXPECT_EQ(core_.ready_bytes(), kCount * kSize);
}

TEST_F(ByteLimitTest, AChunkThatCouldNotBeReadIsMeasuredAtTheNextRetry) {
  restart();
  finish_disk_work();
  limit_to(kCount * kSize);
  pages_.measure_next();
  ASSERT_EQ(to_read_.size(), 1U);
  pages_.read(std::exchange(to_read_, {})[0].first, StorageError{StorageErrorCode::kIo, "failed"});
  finish_disk_work();
  EXPECT_LT(core_.ready_bytes(), kCount * kSize);
  EXPECT_GE(core_.ready_bytes(), (kCount - kChunkTargetMessages) * kSize);
  pages_.retry();
  finish_disk_work();
  EXPECT_EQ(core_.ready_bytes(), kCount * kSize);
}

TEST_F(QueuePagesTest, ConsumersGetWhatStandsBehindADamagedChunk) {
  page_out(1);
  core_.publish(message(10), true);
  while (core_.get(true)) {
  }
  admits_ = true;
  core_.subscribe({}, {.no_ack = true});
  core_.resume({});
  pages_.read_ahead();
  ASSERT_EQ(to_read_.size(), 1u);
  pages_.read(to_read_[0].first, StorageError{StorageErrorCode::kCorrupt, "damaged"});
  pages_.read_ahead();
  EXPECT_EQ(delivered_, 1u);
}

TEST_F(QueuePagesTest, ABacklogIsReadOnceWhenTheWindowIsSmallerThanTheUsualReadAhead) {
  constexpr std::uint64_t kWindow = 512 << 10, kMessages = 200;
  for (std::uint64_t n = 0; n != kMessages; ++n) core_.publish(message(20'000), true);
  pages_.take_window(kWindow);
  std::size_t reads = 0;
  for (std::uint64_t got = 0; got != kMessages; ++got) {
    do {
      reads += to_read_.size();
      finish_reads();
      pages_.read_ahead();
      if (lane_.resident_bytes() > kWindow) pages_.page_out(kWindow / 4);
      finish_writes();
    } while (!to_read_.empty());
    ASSERT_TRUE(core_.get(true));
    for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departed(run);
  }
  EXPECT_LE(reads, files_.size());
}

TEST_F(QueuePagesTest, ATtlOfZeroReachesAConsumerThatWaitsForAnEvictedMessage) {
  core_.publish(message(10), true);
  pages_.evict_fresh(false, 0, [] { return true; });
  finish_writes();
  auto settings = std::make_shared<QueueSettings>();
  settings->message_ttl = 0;
  core_.change_settings(settings);
  admits_ = true;
  core_.subscribe({}, {.no_ack = true});
  core_.resume({});
  core_.set_time(5000);
  core_.publish(message(10), true);
  pages_.wake();
  pages_.read_ahead();
  core_.set_time(5020);
  finish_reads();
  pages_.read_ahead();
  EXPECT_EQ(delivered_, 2U);
}

// A hole in a chunk says that its message has left, whatever becomes of the transaction.
TEST_F(QueuePagesTest, NoChunkIsWrittenAroundWhatLeavesInAnOpenTransaction) {
  for (int n = 0; n != 10; ++n) core_.publish(message(10), true);
  for (int n = 0; n != 6; ++n) core_.get(false);
  core_.acknowledge(3, 2);
  core_.acknowledge(1, 1);
  for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departing(run);
  pages_.store(lane_.end());
  std::vector<PositionRange> chunks;
  for (const auto& [number, place] : written_) {
    chunks.push_back(chunks_.at(place.file.get())->header().positions);
  }
  EXPECT_EQ(chunks, (std::vector<PositionRange>{{0, 0}, {2, 2}, {5, 9}}));
}

// ---- messages that are taken out of the middle ----

// Removes, pages out and in, and delivers at random; what is left is always what a list has.
class RemovalTest : public QueuePagesTest {
 protected:
  void publish() {
    const std::size_t size = 10 + random_() % 3000;
    const QueuePosition at = core_.publish(message(size), random_() % 4 != 0);
    model_[at] = size;
  }
  void settle_departures() {
    for (const PositionRun& run : std::exchange(lane_.departures(), {})) pages_.departed(run);
  }
  void work_on_disk() {
    settle_departures();
    finish_writes();
    finish_reads();
    while (lane_.is_paged()) {
      pages_.read_ahead();
      if (lane_.departures().empty()) break;
      settle_departures();
    }
    pages_.page_out(40'000);
    finish_writes();
  }
  void remove_some() {
    std::vector<ReadyMessage> wanted;
    for (const auto& each : model_) {
      if (random_() % 5 == 0) wanted.push_back({each.first, each.second, true});
    }
    std::uint64_t removed = core_.remove(0, wanted);
    for (const PositionRun& run : pages_.remove(wanted)) removed += run.count;
    EXPECT_EQ(removed, wanted.size());
    for (const ReadyMessage& each : wanted) model_.erase(each.position);
    EXPECT_TRUE(pages_.remove(wanted).empty()) << "they are gone";
    settle_departures();
  }
  void take_some() {
    for (std::uint64_t n = random_() % 200; n != 0; --n) {
      const auto got = core_.get(true);
      if (!got) break;
      ASSERT_EQ(got->position, model_.begin()->first);
      EXPECT_EQ(got->message->body().size(), model_.begin()->second);
      model_.erase(model_.begin());
    }
  }
  void check() {
    std::uint64_t bytes = 0;
    for (const auto& each : model_) bytes += each.second;
    ASSERT_EQ(core_.ready_count(), model_.size());
    ASSERT_EQ(core_.ready_bytes(), bytes);
    ASSERT_EQ(core_.unacked_count(), 0u);
  }

  std::mt19937 random_{4711};
  std::map<QueuePosition, std::size_t> model_;
};

TEST_F(RemovalTest, WhatIsRemovedDoesNotComeBackFromDisk) {
  for (int round = 0; round != 400; ++round) {
    for (std::uint64_t n = random_() % 120; n != 0; --n) publish();
    if (random_() % 3 == 0) take_some();
    if (random_() % 3 != 0) work_on_disk();
    if (random_() % 4 == 0) remove_some();
    check();
    if (HasFatalFailure()) return;
  }
  EXPECT_FALSE(files_.empty()) << "some of it has been on disk";
  while (!model_.empty() && !HasFatalFailure()) {
    take_some();
    work_on_disk();
    check();
  }
  EXPECT_EQ(lost_, 0u);
  EXPECT_TRUE(pages_.empty());
  for (const auto& file : files_) EXPECT_EQ(file->live_bytes(), 0u);
}

TEST_F(QueuePagesTest, ChunkOfWhichAllIsRemovedGoes) {
  page_out(3);
  const auto end = lane_.end();
  std::vector<ReadyMessage> middle{{end - 2, 300'000, true}};
  EXPECT_EQ(pages_.remove(middle), (std::vector<PositionRun>{{end - 2, 1}}));
  EXPECT_EQ(files_[1]->live_bytes(), 0u);
  EXPECT_EQ(lane_.paged_count(), 2u);
  EXPECT_EQ(lane_.paged_bytes(), 600'000u);
  EXPECT_EQ(pages_.live_positions().back(), (PositionRange{end - 1, end - 1}));
}

}  // namespace
}  // namespace coney
