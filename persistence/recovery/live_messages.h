#pragma once
// Packs the messages of a recovered queue into new chunks, in order of position. The new chunks
// need no log: they lack the settled messages, and have the latest delivery counts. One thread.
// Blocking.

#include <optional>

#include "persistence/file/file.h"
#include "persistence/recovery/recovered_queue.h"
#include "persistence/segments/chunk.h"

namespace coney {

class LiveMessages {
 public:
  // `files` and `queue` outlive this object.
  LiveMessages(FileSystem& files, StoredQueueId lane, const RecoveredQueue& queue)
      : files_(files), lane_(lane), queue_(queue) {}

  // Returns nullopt at the end. An error is about last_source(), and the next call goes on behind
  // that chunk. Errors: kCorrupt for a damaged or missing chunk, and those of FileSystem.
  StorageResult<std::optional<Chunk>> next();
  const RecoveredChunk& last_source() const { return queue_.chunks.at(chunk_ - 1); }

 private:
  void add_from_log();
  StorageResult<void> add_from(const RecoveredChunk& from);

  FileSystem& files_;
  const StoredQueueId lane_;
  const RecoveredQueue& queue_;
  std::size_t message_ = 0, chunk_ = 0;  // The next of each in `queue_`.
  ChunkBuilder builder_;
};

}  // namespace coney
