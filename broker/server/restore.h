#pragma once
// `coney --restore`: fills an empty data directory from a backup (persistence/backup/backup.h). The
// backup of a cluster's node becomes the only node of a new cluster. Blocking; before threads.

#include <filesystem>
#include <string>

#include "broker/config/config.h"
#include "persistence/storage_error.h"

namespace coney {

// Returns a report for the operator. Verifies the whole backup before it changes anything. May be
// repeated: it finishes an interrupted restore of the same backup, and leaves a finished one alone.
// If the node needs a secret and has none, it gets a cookie, so load the configuration again.
StorageResult<std::string> restore_backup(const std::filesystem::path& backup,
                                          const Config& config);

}  // namespace coney
