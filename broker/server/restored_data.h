#pragma once
// Turns a backup into the data of a node that has no other nodes. That node gets all durable
// queues, and those that ask for replicas grow when nodes join. Blocking.

#include <filesystem>
#include <string>

#include "persistence/backup/manifest.h"
#include "persistence/data_directory_paths.h"

namespace coney {

// Checks the format, and the size and checksum of every file.
StorageResult<void> verify_backup(const std::filesystem::path& backup, const Manifest& manifest);

// The definitions have this name until all else is on the disk.
std::filesystem::path draft_of_definitions(const DataDirectoryPaths& data);

// Returns a report for the operator. REQUIRES: the directory is open and has been cleared.
StorageResult<std::string> fill_from_backup(const DataDirectoryPaths& data,
                                            const std::filesystem::path& backup,
                                            const Manifest& manifest);

}  // namespace coney
