#pragma once
// Makes one cluster of nodes of which one or several were given `--restore` (restore_rule.h). Used
// by the main thread, before the node has links. Blocking. Errors are returned as text.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "persistence/data_directory_paths.h"

namespace coney {

// Identifies a backup by the text of its manifest. It is never 0.
std::uint64_t backup_mark(std::string_view manifest);
// The mark of the backup from which this node's cluster was restored; 0 if the node knows of none.
// Any thread may call this.
std::uint64_t restored_backup_mark(const DataDirectoryPaths& data);

struct RestoreSteps {
  // May run on another thread, while the caller's thread tells the other nodes to wait.
  std::function<void()> restore;
  // The cluster of `node` was restored from the same backup.
  std::function<void(const std::string& node)> join;
  std::function<void(const std::string& line)> tell_wait;
};

// Asks the peers and `former_nodes`, and then either restores, joins or fails.
std::optional<std::string> restore_or_join(const Config& config, std::uint64_t backup,
                                           const std::vector<std::string>& former_nodes,
                                           const RestoreSteps& steps);

// A node answers nobody between its restore and its first links. This fails if its peers have
// formed a cluster meanwhile. It does nothing on a node that was not restored.
std::optional<std::string> check_restored_node_is_first(const Config& config);

}  // namespace coney
