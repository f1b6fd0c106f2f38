#pragma once
// What a node reports while its start waits for other nodes.

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

// Returns the node's answer to /api/coney/node if the node waits, and otherwise nullopt.
std::optional<boost::json::object> get_wait(Context& context);

std::string wait_text(const boost::json::object& node);
// The answers of a waiting node to `status` and `cluster_status`.
Document waiting_status(const boost::json::object& node);
Document waiting_cluster_status(const boost::json::object& node);

}  // namespace coney::cli
