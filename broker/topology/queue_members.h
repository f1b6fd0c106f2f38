#pragma once
// Which nodes of a cluster are to have a queue. Pure.

#include <vector>

#include "broker/topology/catalog.h"
#include "broker/topology/change.h"
#include "broker/topology/node_states.h"

namespace coney {

// Of a new queue. The first is to lead. Empty: the queue lives on the node that declares it alone.
// REQUIRES: its settings and its stored id are there.
std::vector<MemberId> choose_members(const Catalog& catalog, NodeNumber self, const QueuePut& queue,
                                     bool spreads_leaders = false, const NodeStates& states = {});

// Of a classic queue that is there: what is asked for now. Those that have it keep it where they
// may, and where it lives alone begins. Empty: it stays there.
std::vector<MemberId> choose_mirrors(const Catalog& catalog, NodeNumber self,
                                     const CatalogQueue& queue, const NodeStates& states = {});

// How many replicas a quorum queue or stream asks for; 0 for a classic queue.
std::size_t replicas_asked_for(const Catalog& catalog, const QueueRecord& queue, QueueType type);

// Of a quorum queue or stream that is there. Running nodes take the place of forgotten ones, and
// the queue grows to the size that it asks for. A queue without founders has lost a replica before,
// perhaps because an operator wanted that, so it grows only onto `newcomer`: a node that is just
// joining the cluster, or 0.
std::vector<MemberId> choose_replicas(const Catalog& catalog, const CatalogQueue& queue,
                                      const NodeStates& states, NodeNumber newcomer = {});

// More than half of these nodes run. Nodes that have left the cluster do not count.
bool has_running_majority(const Catalog& catalog, const NodeStates& states,
                          const std::vector<MemberId>& members);

// So many of the first ones of `members` began with the queue: see QueuePut.
std::uint64_t founders_left(const CatalogQueue& queue, const std::vector<MemberId>& members);

}  // namespace coney
