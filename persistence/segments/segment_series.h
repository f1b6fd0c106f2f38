#pragma once
// Writes chunks into as many durable segment files as they need, outside of a segment store. One
// thread. Blocking. Errors: those of FileSystem.

#include <filesystem>
#include <memory>
#include <utility>

#include "persistence/segments/open_segment.h"

namespace coney {

class SegmentSeries {
 public:
  // The folder is created with the first file. The files' numbers count up from `first`.
  SegmentSeries(FileSystem& files, std::filesystem::path folder, SegmentNumber first)
      : files_(files), folder_(std::move(folder)), next_(first) {}

  StorageResult<void> write(const Chunk& chunk);
  // Syncs all that was written.
  StorageResult<void> close();
  SegmentNumber next_number() const { return next_; }

 private:
  StorageResult<void> begin();

  FileSystem& files_;
  const std::filesystem::path folder_;
  SegmentNumber next_;
  std::unique_ptr<OpenSegment> open_;
};

}  // namespace coney
