#pragma once
// Reads a node's identity without changing `cluster.sqlite`, which a running broker may be using.
// Any thread. Blocking.

#include "persistence/data_directory_paths.h"
#include "persistence/groups/member_store.h"

namespace coney {

// All fields are 0 for a node that has never been in a cluster.
StorageResult<NodeIdentity> read_identity(const DataDirectoryPaths& data);

}  // namespace coney
