#pragma once
// A chunk stays in its file after its messages have gone, and the next start prefers it to any
// other message with a position in its range. So chunks whose positions may be given out again are
// removed from the directories of their files. That takes no new space. After a crash or an error,
// a start finds some or all of the chunks. Blocking. Errors: those of FileSystem.

#include <set>
#include <span>

#include "persistence/file/file.h"
#include "persistence/segments/segment_file.h"

namespace coney {

// Tries all files, and returns the first error. REQUIRES: no store uses the files.
StorageResult<void> unlist_chunks(FileSystem& files, std::span<const ChunkRef> chunks);
// Unlists the chunks of all lanes of these queues. REQUIRES: the file's chunks are synced.
StorageResult<void> unlist_queues(FileSystem& files, const SegmentFile& segment,
                                  const std::set<StoredQueueId>& queues);
// It grows with each unlisting, which a reader of the file can therefore notice.
StorageResult<std::uint64_t> unlisted_bytes(File& file, SegmentNumber number);

}  // namespace coney
