#pragma once
// The life of a node within its process: it serves, is stopped by stop_app, and is started again.

#include <optional>
#include <string>

#include "broker/config/loader/config_loader.h"
#include "broker/queue/storage/storage_options.h"
#include "broker/server/resource_probe.h"

namespace coney::management {

// Returns when the process is to end. The error says why the first start has failed.
// REQUIRES: the main thread calls it, after block_signals().
std::optional<std::string> run_node(const LoadedConfig& loaded, const StorageOptions& storage = {},
                                    const ResourceProbe& probe = system_resources());

}  // namespace coney::management
