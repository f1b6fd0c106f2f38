// Full disks are tested in the simulator (tests/sim/cluster/shortages/disks.cc).

#include "persistence/reserve/disk_reserve.h"

#include <gtest/gtest.h>

#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

class DiskReserveTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kBytes = 1 << 20;

  void SetUp() override { reserve_.restore(); }

  std::uint64_t held() const {
    std::uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_ / "reserve"))
      bytes += file.file_size();
    return bytes;
  }

  TemporaryDirectory directory_;
  DiskReserve reserve_{directory_.path(), kBytes};
};

TEST_F(DiskReserveTest, ReleasedPiecesAreRestored) {
  for (unsigned n = 0; n != DiskReserve::kPieces; ++n)
    EXPECT_TRUE(release_reserve_piece(directory_.path()));
  EXPECT_FALSE(release_reserve_piece(directory_.path()));
  reserve_.restore();
  EXPECT_EQ(held(), kBytes);
}

TEST_F(DiskReserveTest, NextStartRepairsAPieceWithoutSpace) {
  std::filesystem::resize_file(directory_ / "reserve/7", 0);
  DiskReserve(directory_.path(), kBytes).restore();
  EXPECT_EQ(held(), kBytes);
}

TEST_F(DiskReserveTest, WriteThatCannotFitReleasesNothing) {
  for (const DiskUse use : {DiskUse::kMessages, DiskUse::kLog, DiskUse::kCleaning}) {
    EXPECT_TRUE(reserve_.claim(use, kBytes));
    EXPECT_EQ(reserve_.claim(use, UINT64_MAX / 2).error().code, StorageErrorCode::kNoSpace);
  }
  EXPECT_EQ(held(), kBytes);
  EXPECT_FALSE(reserve_.is_needed());
}

TEST_F(DiskReserveTest, DiskIsLowNearItsLimit) {
  EXPECT_FALSE(reserve_.is_disk_low());
  reserve_.set_free_limit(UINT64_MAX);
  EXPECT_TRUE(reserve_.is_disk_low());
}

}  // namespace
}  // namespace coney
