#pragma once
// Steps that several staged faults share.

#include "tests/sim/cluster/checks/probes.h"

namespace coney::sim::cluster {

// The node becomes the queue's first leader.
void declare_at(World& world, Node& node, Queue& queue);
// Repeats a command of coneyctl until it succeeds, which has to be within 30 seconds.
void insist_on(Node& node, const std::vector<std::string>& command);
// Like add_member at `asked`, but does not wait for the copy.
void begin_copy_to(const Node& node, const Queue& queue, const Node& asked);
// Returns the queues that have to survive the loss of these nodes, and excuses the others.
// REQUIRES: the first of the nodes runs.
Queues surviving_queues(World& world, const std::vector<Node*>& leavers);

}  // namespace coney::sim::cluster
