#pragma once
// Changes of the topology as events of the event exchange.

#include <vector>

#include "broker/model/trace/broker_event.h"
#include "broker/topology/catalog.h"

namespace coney {

// Returns null if nothing is bound to the event exchange, so that no events are needed.
const Exchange* bound_event_exchange(const Catalog& catalog, std::string_view vhost);

// Appends the events for a change. REQUIRES: the change is not applied to `catalog` yet.
void describe_change(const Catalog& catalog, const Change& change, std::string_view user,
                     std::vector<BrokerEvent>& events);

}  // namespace coney
