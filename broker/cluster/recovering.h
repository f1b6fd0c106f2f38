#pragma once
// Lets one node continue alone after its cluster has permanently lost a majority of its nodes. The
// node keeps its definitions, its own queues and its replicas. The lost nodes must not return with
// their old data.
//
// The local log of a group has every entry that this node has acknowledged, so messages confirmed
// by a majority that included this node survive. Messages that the other nodes confirmed without it
// are lost, and cannot be listed.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "persistence/directory/data_directory.h"

namespace coney {

struct MajorityLoss {
  struct Queue {
    std::string vhost, name;
    bool is_here = false;
    std::uint64_t messages = 0;  // The number of messages on this node.
    bool had_others = false;     // The queue had other replicas, which may have had more messages.
  };
  std::vector<std::string> nodes;  // The nodes that would be forgotten.
  std::vector<Queue> queues;       // Omits the queues that exist only on this node.
};

// Reads all stored data to report the effect of recover_majority(). Returns an error text on
// failure. REQUIRES, for both functions: no file in the directory is open.
std::variant<MajorityLoss, std::string> look_at_majority(const DataDirectoryPaths& data);
// Takes effect with the next start. May be called again after an interruption.
std::optional<std::string> recover_majority(const DataDirectoryPaths& data);
// Lists every queue in the definitions, except exclusive ones. The node need not be in a cluster.
std::variant<std::vector<MajorityLoss::Queue>, std::string> list_stored_queues(
    const DataDirectoryPaths& data);

}  // namespace coney
