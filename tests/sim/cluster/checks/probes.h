#pragma once
// Publishes that have to be confirmed now, and to reach the consumers.

#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

using Queues = std::vector<Queue*>;

// The listed queues whose row meets the condition.
Queues queues_where(World& world, const Listing& listing,
                    const std::function<bool(const QueueRow&)>& holds);
void probe_through(World& world, Node& node, const Queues& queues);
void probe_in_transaction(World& world, Node& node, const Queues& queues);
// Starts consumers that keep some messages of each queue for two seconds, and then disconnect.
// Returns when they have had time to get the messages.
void hold_messages(World& world, Node& node, const Queues& queues);
// Through every node that runs.
void probe_all(World& world, const Queues& queues);

}  // namespace coney::sim::cluster
