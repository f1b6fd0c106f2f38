#pragma once
// A data directory whose messages are there and whose definitions are not: a lost file, a disk that
// is not mounted. A new database would know none of the queues and give their ids to others.

#include <optional>

#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"
#include "persistence/storage_error.h"

namespace coney {

// To be asked before the definitions are opened, which makes them where they are missing. The error
// is for a person: what is missing and how to go on. None for a new directory, also one whose first
// start was interrupted. Changes nothing.
std::optional<StorageError> find_missing_definitions(FileSystem& files,
                                                     const DataDirectoryPaths& paths);

}  // namespace coney
