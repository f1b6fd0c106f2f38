#pragma once
// Finds the losses that the log cannot notice by itself. Each log file names only its predecessor,
// so a log without its first or last files looks whole.

#include "persistence/directory/data_directory.h"
#include "persistence/log/log_reader.h"

namespace coney {

// Adds a problem to `report` for each file of the inventory that is missing or too short, and keeps
// the log from using that file's number again. Changes nothing on the disk.
StorageResult<void> find_missing_logs(FileSystem& files, const DataDirectoryPaths& paths,
                                      LogReport& report);

// Removes those files from the inventory, after the node has acted on their loss.
StorageResult<void> forget_missing_logs(FileSystem& files, const DataDirectoryPaths& paths,
                                        const std::vector<std::string>& names);

}  // namespace coney
