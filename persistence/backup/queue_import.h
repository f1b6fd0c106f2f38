#pragma once
// Writes exports into the log and the segments of a directory, as a node without a cluster would
// have stored these queues. One thread. Blocking.

#include "persistence/backup/export_parts.h"
#include "persistence/log/log_writer.h"
#include "persistence/recovery/copy_recovery.h"
#include "persistence/segments/segment_series.h"

namespace coney {

class QueueImport final : private LogFileSource {
 public:
  // REQUIRES: the directory has empty folders for the log and the segments.
  explicit QueueImport(DataDirectoryPaths target);

  // The parts of different queues may alternate. The definitions and the ends of queues are left to
  // the caller. After kCorrupt the part was refused, and the import can go on.
  StorageResult<void> take(const ExportPart& part);
  // Syncs the files, and returns their names relative to the directory.
  StorageResult<std::vector<std::string>> finish();

  // Where a further export of each lane has to begin.
  const LanePositions& ends() const { return ends_; }
  std::uint64_t messages() const { return messages_; }
  bool has_stream_formats() const { return has_stream_formats_; }

 private:
  StorageResult<NewLogFile> next_file() override;
  StorageResult<void> take_chunk(std::string_view bytes);
  void take_lane(const ExportedLane& lane);
  StorageResult<void> write_batch();

  const DataDirectoryPaths target_;
  SegmentSeries segments_;
  LogWriter log_{*this, {}};
  LogBatch batch_;
  std::vector<std::string> log_names_;
  LanePositions ends_;
  std::uint64_t messages_ = 0;
  bool has_stream_formats_ = false;
};

}  // namespace coney
