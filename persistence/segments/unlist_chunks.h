#pragma once
// Hides chunks from every later start, although their files stay. Before the store is opened.

#include <vector>

#include "persistence/file/file.h"
#include "persistence/segments/segment_file.h"

namespace coney {

// Writes the directories of the chunks' files again, without these chunks. That takes no new space.
// After a crash or an error, a start finds some or all of the chunks. Errors: those of FileSystem.
StorageResult<void> unlist_chunks(FileSystem& files, const std::vector<ChunkRef>& chunks);

}  // namespace coney
