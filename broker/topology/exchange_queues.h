#pragma once
// Creates and deletes the internal queues of exchanges (broker/model/arguments/queue_purpose.h) in
// the same commit as the change that requires it.

#include <vector>

#include "broker/model/message/message.h"
#include "broker/topology/routing_catalog.h"

namespace coney {

class TopologyState;

// Returns the purposes of the exchange's internal queues, in ascending order.
std::vector<QueuePurpose> purposes_of(const ExchangeRecord& exchange);

// Covers the changes since the last commit, and with `for_all` every exchange. A queue of delayed
// messages outlives its exchange, and deletes itself once it is empty.
void provide_exchange_queues(TopologyState& state, bool for_all);

// The route of a message that has waited in an internal queue. The pointers are valid as long as
// other pointers into the catalog.
struct RelayRoute {
  MessageRef message;
  std::vector<const CatalogQueue*> queues;  // Includes unreachable queues.
};
RelayRoute route_after_wait(RoutingCatalog& catalog, const Exchange& exchange, QueuePurpose purpose,
                            const Message& waiting);
// Returns the target queues of any message, including unreachable queues.
std::vector<const CatalogQueue*> queues_for(RoutingCatalog& catalog, const Exchange& exchange,
                                            const Message& message,
                                            QueuePurpose passed = QueuePurpose::kClients);

}  // namespace coney
