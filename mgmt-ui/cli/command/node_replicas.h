#pragma once
// The true state of a node's replicas, for commands that wait for a change or rely on the replicas.

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

using QueueName = std::pair<std::string, std::string>;  // The vhost comes first.
// For each queue, a phrase that says what is wrong.
using QueueTroubles = std::map<QueueName, std::string>;

QueueName queue_name_of(const boost::json::object& row);
// The heading, and a line for each queue.
std::string troubles_text(std::string_view heading, const QueueTroubles& troubles);
// Writes that to stderr if there are troubles, even with --quiet.
void warn_of(Context& context, std::string_view heading, const QueueTroubles& troubles);

// Names the queues in an answer of GET /api/coney/nodes/{node}/departure that need the node for
// their majority, and ends with a line break. Empty if there are none.
std::string critical_queues_text(const boost::json::object& departure);

// A row of GET /api/coney/nodes/{node}/replicas.
struct NodeReplica {
  std::string state;
  bool is_wanted = false, has_leader = false, can_write = false, has_confirmed_leader = false;

  bool is_current() const { return state == "current" || state == "complete"; }
};
using NodeReplicas = std::map<QueueName, NodeReplica>;

// Fetches the node's replicas until `is_over` returns true, and then returns them. `only` selects
// one queue. A node of 0.3.0 lists none.
Result<NodeReplicas> watch_replicas(Context& context, const std::string& node,
                                    const std::optional<QueueName>& only,
                                    const std::function<bool(const NodeReplicas&)>& is_over);

}  // namespace coney::cli
