#pragma once
// Exchanges get and lose their queues (broker/arguments/queue_purpose.h) in the commit that asks
// for it.

#include <vector>

#include "broker/message/message.h"
#include "broker/topology/catalog.h"

namespace coney {

class TopologyState;

// Ascending.
std::vector<QueuePurpose> purposes_of(const ExchangeRecord& exchange);

// For what was applied since the last commit, or for all exchanges. A queue of delayed messages
// outlives its exchange: it goes by itself once it is empty.
void provide_exchange_queues(TopologyState& state, bool for_all);

// Where a message goes that has waited in such a queue. Pointers hold as those of the catalog.
struct RelayRoute {
  MessageRef message;
  std::vector<const CatalogQueue*> queues;  // with those that cannot be reached
};
RelayRoute route_after_wait(Catalog& catalog, const Exchange& exchange, QueuePurpose purpose,
                            const Message& waiting);
// The same of any message.
std::vector<const CatalogQueue*> queues_for(Catalog& catalog, const Exchange& exchange,
                                            const Message& message,
                                            QueuePurpose passed = QueuePurpose::kClients);

}  // namespace coney
