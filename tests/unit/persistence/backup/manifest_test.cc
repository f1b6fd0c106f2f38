#include "persistence/backup/manifest.h"

#include <gtest/gtest.h>

#include "tests/fuzz/manifest_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney {
namespace {

// Every later release has to read this version.
constexpr std::string_view kFirstVersion =
    "coney-backup 1\n\"rabbit@one\" 1798373000\ndefinitions.sqlite 4096 7\n"
    "wal/000000000000002a.wal 8192 4294967295\nend 2751241567\n";

TEST(BackupManifest, TheFirstVersionIsRead) {
  const Manifest expected{
      "rabbit@one",
      1'798'373'000,
      {{"definitions.sqlite", 4096, 7}, {"wal/000000000000002a.wal", 8192, 0xFFFFFFFF}}};
  EXPECT_EQ(decode_manifest(kFirstVersion).value(), expected);
  EXPECT_EQ(encode_manifest(expected), kFirstVersion);
}

TEST(BackupManifest, AnyCutOrChangedByteIsRefused) {
  for (std::size_t at = 0; at != kFirstVersion.size(); ++at) {
    EXPECT_FALSE(decode_manifest(kFirstVersion.substr(0, at)));
    std::string changed(kFirstVersion);
    changed[at] ^= 1;
    EXPECT_FALSE(decode_manifest(changed));
  }
}

TEST(BackupManifest, NamesOutsideTheDataDirectoryAreRefused) {
  for (const char* name : {"/etc/passwd", "../format", "wal/../../../../../x.wal", "lock"}) {
    EXPECT_FALSE(decode_manifest(encode_manifest({"n", 0, {{"definitions.sqlite"}, {name}}})));
  }
}

TEST(BackupManifest, FuzzSeeds) {
  run_seeds("manifest", fuzz::manifest);
}

}  // namespace
}  // namespace coney
