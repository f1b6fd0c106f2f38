#include <gtest/gtest.h>

#include <thread>

#include "persistence/log/log_file_preparer.h"
#include "persistence/recovery/recovery.h"
#include "tests/unit/persistence/log/log_fixture.h"

namespace coney {
namespace {

class LogInventoryTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const auto& folder :
         {paths_.path(), paths_.wal_path(), paths_.spill_path(), paths_.segments_path()})
      ASSERT_TRUE(disk_.make_directory(folder));
  }
  std::size_t listed_files() {
    return Inventory::read(disk_, paths_, Inventory::Part::kLog)->losses({}).size();
  }

  FaultFileSystem disk_;
  const DataDirectoryPaths paths_{"/data"};
};

TEST_F(LogInventoryTest, AnEntryThatTheDiskHasRefusedIsWrittenLaterAndSurvivesAPowerLoss) {
  LogOptions options;
  options.file_bytes = kSmallFile;
  options.retry = std::chrono::milliseconds(1);
  options.inventory =
      std::make_shared<Inventory>(Inventory::open(disk_, paths_, Inventory::Part::kLog).value());
  {
    LogFilePreparer preparer(LogFiles(disk_, paths_.wal_path(), kSmallFile, {}), LogFileNumber{1},
                             options);
    ASSERT_TRUE(preparer.next_file());
    disk_.fail_once(disk_.operations());
    preparer.record(LogFileNumber{1});
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while ((disk_.faults() == 0 || listed_files() == 0) && std::chrono::steady_clock::now() < end)
      std::this_thread::yield();
  }
  disk_.drop_unsynced(0);
  EXPECT_EQ(listed_files(), 1U);
}

TEST_F(LogInventoryTest, ALogThatVanishedUnlistedDoesNotReuseTheNumbersOfAFormerMember) {
  const auto recovery = recover(disk_, paths_, {{}, {}, LogFileNumber{7}}, nullptr);
  EXPECT_EQ(recovery.value().log.history.next, LogFileNumber{7});
}

}  // namespace
}  // namespace coney
