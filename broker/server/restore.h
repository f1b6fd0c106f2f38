#pragma once
// `coney --restore`: fills an empty data directory from a backup, so that the node becomes the
// first of a new cluster. If another node does that with the same backup, this node prepares to
// join it instead (broker/cluster/restoring.h). Blocking; before the server starts.

#include <filesystem>
#include <functional>
#include <string>

#include "broker/config/config.h"
#include "persistence/storage_error.h"

namespace coney {

// Returns a report for the operator. Verifies the whole backup before it changes anything. May be
// repeated: it finishes an interrupted restore of the same backup, and leaves a finished one alone.
// If the node needs a secret and has none, it gets a cookie, so load the configuration again.
// `tell_wait` gets a line whenever the reason for waiting for other nodes changes.
StorageResult<std::string> restore_backup(
    const std::filesystem::path& backup, const Config& config,
    const std::function<void(const std::string&)>& tell_wait = [](const std::string&) {});

}  // namespace coney
