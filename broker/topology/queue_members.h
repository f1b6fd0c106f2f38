#pragma once
// Chooses the nodes that should have a queue's replicas. Pure.

#include <vector>

#include "broker/topology/catalog.h"
#include "broker/topology/change.h"
#include "broker/topology/node_states.h"

namespace coney {

// Chooses the replicas of a new queue, with the initial leader first. An empty result means that
// the queue is unreplicated and lives on the declaring node.
// REQUIRES: the queue's settings and stored id are set.
std::vector<MemberId> choose_members(const Catalog& catalog, NodeNumber self, const QueuePut& queue,
                                     bool spreads_leaders = false, const NodeStates& states = {});

// Chooses the home of a new durable classic queue without mirrors: each running node in turn, if
// the queue's locator asks for that. Otherwise, and for all other queues, it is `self`.
NodeNumber choose_home(const Catalog& catalog, NodeNumber self, const QueueRecord& queue,
                       bool spreads_leaders, const NodeStates& states, std::size_t turn);

// Chooses the mirrors that the policies now request for an existing classic queue. Current mirrors
// stay where they are allowed, and an unreplicated queue gets its first replica on its home node.
// An empty result means that the queue stays unreplicated.
std::vector<MemberId> choose_mirrors(const Catalog& catalog, NodeNumber self,
                                     const CatalogQueue& queue, const NodeStates& states = {});

// The reconciler would at once undo the change that gives a mirrored queue these members, by adding
// or removing `node`.
bool policy_reverses(const Catalog& catalog, const CatalogQueue& queue, const NodeStates& states,
                     const std::vector<MemberId>& members, MemberId node);
inline constexpr std::string_view kPlacedByPolicy =
    "the queue's policy places its mirrors, and would undo the change; change the policy instead";

// How many replicas a quorum queue or stream asks for; 0 for a classic queue.
std::size_t replicas_asked_for(const Catalog& catalog, const QueueRecord& queue, QueueType type);

// Chooses the replicas of an existing quorum queue or stream. Running nodes replace forgotten
// nodes, and the queue grows to its requested size. A `bootstrap_count` of 0 means that the queue
// has lost a replica before, perhaps because an operator wanted that, so it grows only onto
// `newcomer`: a node that is just joining the cluster, or 0.
std::vector<MemberId> choose_replicas(const Catalog& catalog, const CatalogQueue& queue,
                                      const NodeStates& states, NodeNumber newcomer = {});

// More than half of these nodes run. Nodes that have left the cluster do not count.
bool has_running_majority(const Catalog& catalog, const NodeStates& states,
                          const std::vector<MemberId>& members);

// Returns how many of the first `members` bootstrapped the queue; see QueuePut::bootstrap_count.
std::uint64_t remaining_bootstrap_count(const CatalogQueue& queue,
                                        const std::vector<MemberId>& members);

}  // namespace coney
