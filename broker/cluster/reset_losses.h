#pragma once
// Finds the queues that lose their last copy or their majority if a stopped node is reset.

#include <string>
#include <variant>

#include "broker/config/config.h"
#include "broker/topology/queue_loss.h"
#include "persistence/directory/data_directory.h"

namespace coney {

// Asks the other nodes, and judges by the node's own files if none of them can tell. Blocks for
// some seconds. Returns an error text if the files cannot be read.
// REQUIRES: no file in the directory is open.
std::variant<QueueLosses, std::string> losses_of_reset(const Config& config,
                                                       const DataDirectoryPaths& data);

// The same for join_cluster(), which erases only a node that knows no other nodes.
std::variant<QueueLosses, std::string> losses_of_join(const DataDirectoryPaths& data);

}  // namespace coney
