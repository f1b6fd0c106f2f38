#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "persistence/inventory/inventory.h"
#include "tests/support/fault_file_system.h"
#include "tests/unit/persistence/segments/segment_fixture.h"

namespace coney {
namespace {

class SegmentInventoryTest : public testing::Test {
 protected:
  // Syncs two chunks of one file, and then kills the process.
  void SetUp() override {
    ASSERT_TRUE(fixture_.open());
    for (const QueuePosition first : {0U, 10U}) {
      last_ = fixture_.write(test_chunk(StoredQueueId{1}, first)).value();
      ASSERT_TRUE(fixture_.sync());
    }
    disk_.end_process();
    fixture_.close();
  }

  std::vector<std::string> losses_at_start() {
    EXPECT_TRUE(fixture_.open());
    fixture_.close();
    return fixture_.scan().report.incomplete_files;
  }
  void expect_one_report(const std::string& state) {
    EXPECT_THAT(losses_at_start(),
                testing::ElementsAre(testing::StartsWith(last_.file->path().string() + state)));
    EXPECT_THAT(losses_at_start(), testing::IsEmpty());
  }

  FaultFileSystem disk_;
  const DataDirectoryPaths paths_{"data"};
  SegmentStoreFixture fixture_{disk_, "data"};
  ChunkRef last_;
};

TEST_F(SegmentInventoryTest, ADeletedFileIsReportedOnce) {
  ASSERT_TRUE(disk_.remove(last_.file->path()));
  expect_one_report(" is missing");
}

TEST_F(SegmentInventoryTest, AFileThatWasCutBetweenTwoChunksIsReported) {
  ASSERT_TRUE(disk_.open(last_.file->path(), OpenMode::kReadWrite).value()->truncate(last_.offset));
  expect_one_report(" is whole up to byte " + std::to_string(last_.offset));
}

TEST_F(SegmentInventoryTest, DamageToTheLastSyncedChunkIsNotTakenForAnUnfinishedWrite) {
  disk_.flip_bit(last_.file->path(), (last_.offset + ChunkHeader::kBytes) * 8);
  expect_one_report(" is whole up to byte " + std::to_string(last_.offset));
}

TEST_F(SegmentInventoryTest, AFileThatAnOlderReleaseHasDeletedIsNotReported) {
  ASSERT_TRUE(disk_.remove(paths_.spill_path() / Inventory::kSeal));
  ASSERT_TRUE(disk_.remove(last_.file->path()));
  EXPECT_THAT(losses_at_start(), testing::IsEmpty());
  EXPECT_THAT(losses_at_start(), testing::IsEmpty());
}

TEST_F(SegmentInventoryTest, AStartRecordsTheFilesThatHaveNoEntry) {
  const auto names = disk_.list(paths_.inventory_path()).value();
  ASSERT_EQ(names.size(), 1U);
  ASSERT_TRUE(disk_.remove(paths_.inventory_path() / names[0]));
  EXPECT_THAT(losses_at_start(), testing::IsEmpty());
  disk_.drop_unsynced(0);
  ASSERT_TRUE(disk_.remove(last_.file->path()));
  expect_one_report(" is missing");
}

TEST_F(SegmentInventoryTest, AFileThatTheStoreHasDeletedIsNotMissedAfterAPowerLoss) {
  ASSERT_TRUE(fixture_.open());
  for (const StoredChunk& chunk : fixture_.scan().chunks) LiveChunk(chunk.ref).release_rest();
  fixture_.close();
  disk_.drop_unsynced(0);
  EXPECT_THAT(losses_at_start(), testing::IsEmpty());
  EXPECT_THAT(fixture_.scan().files, testing::IsEmpty());
}

TEST(InventoryEntry, OnlyNamesInTheDocumentedFormAreEntries) {
  EXPECT_EQ(InventoryEntry::parse("000000000000001f.seg-4096"),
            (InventoryEntry{"000000000000001f.seg", 4096}));
  for (const char* end : {"", "-", "-04096", "--1", "-4096.bak", "-99999999999999999999"}) {
    EXPECT_FALSE(InventoryEntry::parse(std::string("000000000000001f.seg") + end)) << end;
  }
}

}  // namespace
}  // namespace coney
