#pragma once
// The file `manifest` of a backup lists all other files. It is written last, so a backup without it
// is incomplete. persistence/FORMAT.md describes the text. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/storage_error.h"

namespace coney {

inline constexpr std::string_view kManifestName = "manifest";

struct BackupFile {
  std::string name;  // Relative to the backup, as to a data directory.
  std::uint64_t size = 0;
  std::uint32_t checksum = 0;

  bool operator==(const BackupFile&) const = default;
};

struct Manifest {
  std::string node;
  std::int64_t time = 0;  // Seconds since 1970.
  std::vector<BackupFile> files{};
  // The files have the queues of all nodes, without their Raft groups. `node` has collected them.
  bool is_of_cluster = false;
  std::vector<std::string> gaps{};  // What such a backup may lack, and why.

  std::uint64_t bytes() const;
  bool operator==(const Manifest&) const = default;
};

// Whether a manifest may list this name.
bool is_backup_file(std::string_view name);

std::string encode_manifest(const Manifest& manifest);
// Accepts only the names of a data directory's files, so that no name leads out of the directory.
// Errors: kCorrupt, kOtherVersion.
StorageResult<Manifest> decode_manifest(std::string_view text);

}  // namespace coney
