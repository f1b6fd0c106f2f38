#include "persistence/backup/queue_import.h"

#include <random>

namespace coney {

QueueImport::QueueImport(DataDirectoryPaths target)
    : target_(std::move(target)),
      segments_(real_file_system(), target_.segments_path(), SegmentNumber{1}) {}

StorageResult<void> QueueImport::take(const ExportPart& part) {
  if (const auto* chunk = std::get_if<ExportedChunk>(&part)) return take_chunk(chunk->bytes);
  if (const auto* lane = std::get_if<ExportedLane>(&part)) take_lane(*lane);
  if (const auto* one = std::get_if<ExportedAnnotations>(&part))
    batch_.annotated(one->lane, one->position, one->annotations);
  has_stream_formats_ |= std::holds_alternative<ExportedStreamFormats>(part);
  return batch_.bytes() < LogBatch::kBlockBytes ? StorageResult<void>() : write_batch();
}

StorageResult<void> QueueImport::take_chunk(std::string_view bytes) {
  const auto chunk = Chunk::parse(ByteBuffer(bytes));
  if (!chunk) return chunk.error();
  const ChunkHeader& header = chunk->header();
  QueuePosition& end = ends_[header.queue];
  if (header.positions.first < end)
    return StorageError{StorageErrorCode::kCorrupt, "the export repeats a position of a queue"};
  end = header.positions.last + 1;
  messages_ += header.count;
  return segments_.write(*chunk);
}

// The log has to name the last positions if no chunk does, or a stream would use its offsets again.
void QueueImport::take_lane(const ExportedLane& lane) {
  if (QueuePosition& end = ends_[lane.lane]; end < lane.next_position) {
    batch_.settle(lane.lane, end, lane.next_position - end);
    end = lane.next_position;
  }
  if (!lane.tracking.empty()) batch_.operations(lane.lane, Payload::of(lane.tracking));
}

StorageResult<NewLogFile> QueueImport::next_file() {
  const LogFileNumber number{log_names_.size() + 1};
  log_names_.push_back("wal/" + log_format::file_name(number));
  auto file = real_file_system().open(target_.path() / log_names_.back(), OpenMode::kCreate);
  if (!file) return file.error();
  return NewLogFile{number, std::move(*file), LogOptions().file_bytes, std::random_device()()};
}

StorageResult<void> QueueImport::write_batch() {
  if (log_names_.empty()) {
    if (auto begun = log_.begin_file({}); !begun) return begun;
  }
  LogBatch batch = std::exchange(batch_, {});
  for (LogBlock& block : batch.seal()) {
    if (const auto added = log_.add(block); !added) return added.error();
  }
  return log_.flush();
}

StorageResult<std::vector<std::string>> QueueImport::finish() {
  auto done = segments_.close();
  if (done) done = write_batch();
  if (done) done = log_.sync();
  if (done) done = real_file_system().sync_directory(target_.wal_path());
  if (!done) return done.error();
  std::vector<std::string> names = log_names_;
  for (std::uint64_t number = 1; SegmentNumber{number} != segments_.next_number(); ++number)
    names.push_back("segments/" + segment_name(SegmentNumber{number}));
  return names;
}

}  // namespace coney
