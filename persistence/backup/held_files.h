#pragma once
// The log and the segments of a running broker as they were at one moment, for reading. backup.h
// says why such a view can be recovered. Blocking. Several threads may read it.

#include <map>

#include "persistence/data_directory_paths.h"
#include "persistence/file/file.h"
#include "persistence/log/log_format.h"
#include "persistence/segments/chunk.h"

namespace coney {

struct HeldSegment {
  std::shared_ptr<File> file;
  SegmentNumber number{};
  std::uint64_t unlisted = 0;  // The result of unlisted_bytes() when it was opened.
};
using OpenSegments = std::map<std::string, HeldSegment>;  // By name.

// Adds the segment files that are not open yet.
StorageResult<void> open_segments(const DataDirectoryPaths& data, OpenSegments& segments);
// Fails if one of the log files among `names` has been given back, and so may have been
// overwritten.
StorageResult<void> check_log_was_kept(const DataDirectoryPaths& data,
                                       const std::vector<std::string>& names);
// Fails if the broker has unlisted chunks of the file, on which the log may still have relied.
StorageResult<void> check_chunks_were_kept(const HeldSegment& segment);

class HeldFiles final : public FileSystem {
 public:
  // REQUIRES: the log is synced up to `end`, and keeps its files while they are read.
  // open_segments() was called both before and after `end` was taken.
  static StorageResult<std::unique_ptr<HeldFiles>> hold(const DataDirectoryPaths& data,
                                                        const OpenSegments& segments,
                                                        LogPosition end);

  StorageResult<std::unique_ptr<File>> open(const std::filesystem::path& path,
                                            OpenMode mode) override;
  StorageResult<std::vector<std::string>> list(const std::filesystem::path& directory) override;

 private:
  class Start;
  struct Held {
    std::shared_ptr<File> file;  // Null for a log file, which is opened only while it is read.
    std::uint64_t most_bytes = UINT64_MAX;
  };
  using Path = std::filesystem::path;

  static StorageError read_only() {
    return {StorageErrorCode::kCannotOpen, "held files are read-only"};
  }
  StorageResult<void> make_directory(const Path&) override { return read_only(); }
  StorageResult<void> rename(const Path&, const Path&) override { return read_only(); }
  StorageResult<void> remove(const Path&) override { return read_only(); }
  StorageResult<void> sync_directory(const Path&) override { return read_only(); }
  StorageResult<std::uint64_t> free_bytes(const Path&) override { return read_only(); }

  std::map<Path, Held> files_;
};

}  // namespace coney
