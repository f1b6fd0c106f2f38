#pragma once
// Which number the next durable segment file gets.

#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"
#include "persistence/segments/chunk.h"
#include "persistence/storage_error.h"

namespace coney {

// Behind every file in segments/, whether it can be read or not, and in quarantine/: what lies
// there may be put back. Before the store is opened. Errors: those of FileSystem::list().
StorageResult<SegmentNumber> next_segment_number(FileSystem& files,
                                                 const DataDirectoryPaths& paths);

}  // namespace coney
