#include "persistence/recovery/lost_queues.h"

#include "persistence/recovery/live_messages.h"
#include "persistence/segments/quarantine.h"
#include "persistence/segments/segment_directory.h"
#include "persistence/segments/segment_number.h"
#include "persistence/segments/segment_series.h"

namespace coney {
namespace {

StorageResult<void> save_damaged(FileSystem& files, const DataDirectoryPaths& paths,
                                 const ChunkRef& chunk) {
  const auto bytes = read_chunk_bytes(files, chunk);
  if (!bytes) return bytes.error();
  return quarantine_segment_bytes(files, paths, chunk.file->number(), chunk.offset, bytes->view());
}

StorageResult<void> save_messages(FileSystem& files, const DataDirectoryPaths& paths,
                                  LiveMessages messages, SegmentSeries& to) {
  while (true) {
    const auto chunk = messages.next();
    if (chunk && !*chunk) return {};
    if (!chunk && chunk.error().code != StorageErrorCode::kCorrupt) return chunk.error();
    auto saved =
        chunk ? to.write(**chunk) : save_damaged(files, paths, messages.last_source().place);
    if (!saved) return saved;
  }
}

}  // namespace

StorageResult<void> save_lost_queues(
    FileSystem& files, const DataDirectoryPaths& paths,
    const std::unordered_map<StoredQueueId, RecoveredQueue>& queues) {
  if (queues.empty()) return {};
  const auto first = next_segment_number(files, paths);
  if (!first) return first.error();
  SegmentSeries to(files, paths.quarantine_path(), *first);
  for (const auto& [id, queue] : queues) {
    if (auto saved = save_messages(files, paths, {files, id, queue}, to); !saved) return saved;
  }
  if (auto closed = to.close(); !closed) return closed;
  for (const auto& [id, queue] : queues) {
    for (const RecoveredChunk& chunk : queue.chunks) LiveChunk(chunk.place).release_rest();
  }
  return {};
}

}  // namespace coney
