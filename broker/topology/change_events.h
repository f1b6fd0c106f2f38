#pragma once
// Changes of the topology as events of the event exchange.

#include <vector>

#include "broker/topology/catalog.h"
#include "broker/trace/broker_event.h"

namespace coney {

// Null: nothing is bound to it, and no event need be made.
const Exchange* bound_event_exchange(const Catalog& catalog, std::string_view vhost);

// Appends what the change means. REQUIRES: `catalog` does not have it yet.
void describe_change(const Catalog& catalog, const Change& change, std::string_view user,
                     std::vector<BrokerEvent>& events);

}  // namespace coney
