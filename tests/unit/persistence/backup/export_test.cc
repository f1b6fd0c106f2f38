#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "persistence/backup/backup.h"
#include "persistence/backup/backup_series.h"
#include "persistence/backup/file_copy.h"
#include "persistence/backup/live_export.h"
#include "persistence/backup/queue_import.h"
#include "persistence/segments/unlisting.h"
#include "tests/fuzz/export_parts_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"
#include "tests/unit/persistence/log/log_fixture.h"
#include "tests/unit/persistence/segments/segment_fixture.h"

namespace coney::export_test {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr StoredQueueId kQueue{3};

class InFolder : public testing::Test {
 protected:
  static fs::path make_folder() {
    std::string path = testing::TempDir() + "coney-backup-XXXXXX";
    return ::mkdtemp(path.data());
  }
  ~InFolder() override { fs::remove_all(top_); }

  const fs::path top_ = make_folder();
};

// The queue has the positions 0 to 5 in three chunks.
class Exporting : public InFolder, private LogFileSource {
 protected:
  void SetUp() override {
    ASSERT_TRUE(begin_backup(source_) && begin_backup(target_) && log_.begin_file({}));
    SegmentSeries segments(real_file_system(), source_.segments_path(), SegmentNumber{1});
    for (const QueuePosition first : {0, 2, 4})
      ASSERT_TRUE(segments.write(*test_chunk(kQueue, first, 2)) && segments.close());
  }
  StorageResult<NewLogFile> next_file() override {
    const fs::path path = source_.wal_path() / log_format::file_name(LogFileNumber{1});
    auto file = real_file_system().open(path, OpenMode::kCreate);
    return NewLogFile{LogFileNumber{1}, std::move(*file), 1 << 20, 7};
  }

  void cut() {
    if (!export_) {
      ASSERT_TRUE(export_.emplace(source_).begin());
    }
    LogBatch written = std::exchange(batch_, {});
    ASSERT_TRUE(write_batch(log_, written) && log_.sync() && export_->cut(log_.synced()));
  }
  // Returns the queue's gap.
  std::string transfer(WantedQueue queue = {kQueue}, bool passes_gaps = false) {
    export_->select({{queue}, import_.ends(), passes_gaps}).value();
    ExportParser parser;
    for (std::string piece; !(piece = export_->read(100)).empty();) parser.feed(piece);
    export_.reset();
    for (auto part = parser.next(); part.value(); part = parser.next()) {
      EXPECT_TRUE(import_.take(**part));
      if (const auto* end = std::get_if<ExportedQueue>(&**part)) return end->gap;
    }
    return "the export has no end";
  }
  std::vector<QueuePosition> restored() {
    EXPECT_TRUE(import_.finish());
    const auto found =
        recover(real_file_system(), target_, {{&kQueue, 1}, StoredQueueId{9}}, nullptr, false);
    queue_ = found.value().queues.at(kQueue);
    std::vector<QueuePosition> positions;
    LiveMessages messages(real_file_system(), kQueue, queue_);
    for (auto chunk = messages.next(); chunk.value(); chunk = messages.next()) {
      ChunkEntry entry;
      for (ChunkReader reader = (*chunk)->read(); reader.next(entry);)
        positions.push_back(entry.position);
    }
    return positions;
  }
  void flip_bit_in_second_chunk() {
    std::string bytes = *read_whole(second_file_);
    bytes[150] ^= 1;
    ASSERT_TRUE(write_whole(second_file_, bytes));
  }

  const DataDirectoryPaths source_{top_ / "source"}, target_{top_ / "target"};
  const fs::path second_file_ = source_.segments_path() / segment_name(SegmentNumber{2});
  LogWriter log_{*this, {}};
  LogBatch batch_;
  std::optional<LiveExport> export_;
  QueueImport import_{target_};
  RecoveredQueue queue_;
};

TEST_F(Exporting, KeepsLiveMessagesAnnotationsAndTheNextPosition) {
  for (const QueuePosition position : {6, 7}) batch_.publish(kQueue, position, payload("p", "x"));
  batch_.publish(StoredQueueId{4}, 0, payload("p", "of another queue"));
  for (const QueuePosition position : {0, 3, 7}) batch_.settle(kQueue, position);
  batch_.annotated(kQueue, 4, "note");
  cut();
  EXPECT_EQ(transfer(), "");
  EXPECT_THAT(restored(), ElementsAre(1, 2, 4, 5, 6));
  EXPECT_EQ(import_.messages(), 5U);
  EXPECT_EQ(queue_.next_position, 8U);
  EXPECT_EQ(queue_.annotations.at(4), "note");
}

TEST_F(Exporting, HasWhatLeavesAndWhatArrivesBetweenTheCuts) {
  cut();
  batch_.settle(kQueue, 0, 4);
  batch_.publish(kQueue, 6, payload("p", "x"));
  fs::remove(second_file_);
  cut();
  EXPECT_EQ(transfer(), "");
  EXPECT_THAT(restored(), ElementsAre(0, 1, 2, 3, 4, 5, 6));
}

TEST_F(Exporting, AnotherCopyContinuesAtTheDamage) {
  flip_bit_in_second_chunk();
  cut();
  EXPECT_THAT(transfer(), HasSubstr("cannot be read"));
  flip_bit_in_second_chunk();
  cut();
  EXPECT_EQ(transfer(), "");
  EXPECT_THAT(restored(), ElementsAre(0, 1, 2, 3, 4, 5));
}

TEST_F(Exporting, TheLastAttemptSkipsTheDamageAndSaysSo) {
  flip_bit_in_second_chunk();
  cut();
  EXPECT_THAT(transfer({kQueue}, true), HasSubstr("cannot be read"));
  EXPECT_THAT(restored(), ElementsAre(0, 1, 4, 5));
}

TEST_F(Exporting, AReplicaNeedsItsGroupAndGivesItsUncommittedRuns) {
  cut();
  EXPECT_THAT(transfer({kQueue, true}), HasSubstr("unfinished"));
  const Members members{{MemberId{1}, true}, {MemberId{2}, true}};
  batch_.group(kQueue, EntryRecord{1, 1, {1, RaftEntry::Kind::kMembers, encode_members(members)}});
  OperationWriter operations;
  operations.add(PublishOperation{9, {}, {.further = 3}, "p", "x"});
  operations.add(TrackOperation{Tracked::kOffset, "reader", 4});
  batch_.group(kQueue, EntryRecord{2, 1, {1, RaftEntry::Kind::kOperations, operations.take()}});
  cut();
  EXPECT_EQ(transfer({kQueue, true, true}), "");
  EXPECT_THAT(restored(), ElementsAre(0, 1, 2, 3, 4, 5, 9));
  EXPECT_EQ(queue_.count(), 10U);
  EXPECT_EQ(queue_.tracking->find(Tracked::kOffset, "reader"), 4U);
}

TEST_F(Exporting, FailsIfTheLogWasNotKept) {
  cut();
  fs::remove_all(source_.wal_path());
  EXPECT_FALSE(export_->select({{{kQueue}}}));
}

TEST_F(Exporting, FailsIfChunksWereUnlistedMeanwhile) {
  cut();
  const SegmentFile second(SegmentStream::kDurable, SegmentNumber{2},
                           source_.segments_path() / segment_name(SegmentNumber{2}));
  const auto size = fs::file_size(second.path());
  ASSERT_TRUE(unlist_queues(real_file_system(), second, {kQueue}));
  EXPECT_EQ(fs::file_size(second.path()), size) << "a backup may be copying the file";
  EXPECT_THAT(export_->select({{{kQueue}}}).error().message, HasSubstr("discarded"));
  export_.reset();
  cut();
  EXPECT_TRUE(export_->select({{{kQueue}}})) << "an earlier unlisting does not matter";
}

TEST(ExportParts, FuzzSeeds) {
  run_seeds("export_parts", fuzz::export_parts);
}

class BackupRetention : public InFolder {
 protected:
  static fs::path write(const fs::path& path, std::vector<std::string> gaps = {}) {
    const DataDirectoryPaths backup(path);
    EXPECT_TRUE(begin_backup(backup) && write_whole(backup.definitions_path(), "x") &&
                finish_backup(backup, {"n", 0, {{"definitions.sqlite"}}, true, std::move(gaps)}));
    return path;
  }
  fs::path at(std::int64_t time) const { return series_.free_path_from(time); }
  BackupSeries::Paths deleted_by(const fs::path& latest, std::size_t keep) const {
    BackupSeries::Paths deleted;
    EXPECT_TRUE(series_.delete_unfinished(latest) && series_.retain(latest, keep, deleted));
    return deleted;
  }

  const BackupSeries series_{top_, 0x12345678};
};

TEST_F(BackupRetention, BackupsWithGapsNeverDisplaceACompleteOne) {
  const fs::path oldest = write(at(1)), good = write(at(2));
  const fs::path bad = write(at(3), {"q"}), worse = write(at(4), {"a \"name\"\nwith a line break"});
  EXPECT_THAT(deleted_by(worse, 1), ElementsAre(bad));
  EXPECT_THAT(deleted_by(write(at(5)), 2), ElementsAre(worse, oldest));
  EXPECT_FALSE(fs::exists(oldest));
  EXPECT_TRUE(fs::exists(good / "manifest"));
}

TEST_F(BackupRetention, DeletesOnlyItsOwnFiles) {
  const fs::path manual = write(top_ / "by-hand"), renamed = write(at(1).string() + ".kept");
  const fs::path foreign = write(BackupSeries(top_, 0x12345679).free_path_from(1));
  const fs::path noted = write(at(2)), unfinished = write(at(3)), later = write(at(99));
  fs::create_directory_symlink(manual, at(4));
  fs::remove(unfinished / "manifest");
  ASSERT_TRUE(write_whole(noted / "notes.txt", "mine"));
  EXPECT_THAT(deleted_by(write(at(4)), 1), ElementsAre(noted));
  for (const fs::path& kept : {manual, renamed, foreign, later})
    EXPECT_TRUE(fs::exists(kept / "manifest")) << kept;
  EXPECT_TRUE(fs::exists(noted / "notes.txt"));
  EXPECT_FALSE(fs::exists(unfinished));
}

}  // namespace
}  // namespace coney::export_test
