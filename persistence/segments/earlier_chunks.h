#pragma once
// The chunks that a start has found. A chunk stays in its file after its messages have gone, and
// the next start prefers it to any other message with the same position. So chunks whose positions
// may be given out again are removed from the directories of their files. Any thread. Blocking.

#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "persistence/file/file.h"
#include "persistence/segments/segment_scan.h"

namespace coney {

// Neither method takes new space. Each tries all files, and returns the first error of FileSystem.
// After a crash or an error, a start finds some or all of the chunks.
class EarlierChunks {
 public:
  // `files` outlives this object.
  EarlierChunks(FileSystem& files, const SegmentScan& scan);

  StorageResult<void> unlist(std::span<const ChunkRef> chunks);
  // Unlists the chunks of all their lanes. It reads no file for a queue that has none.
  StorageResult<void> unlist_all_of(const std::set<StoredQueueId>& queues);

 private:
  using Place = std::pair<StoredQueueId, std::weak_ptr<SegmentFile>>;

  FileSystem& files_;
  std::mutex mutex_;           // Shards may have chunks in the same file.
  std::vector<Place> places_;  // By queue. A file is reset once the queue's chunks are unlisted.
};

}  // namespace coney
