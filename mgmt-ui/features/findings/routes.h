#pragma once
// Asks the management's catalog where a message would go. Used by the management's thread.

#include "broker/topology/routing_catalog.h"

namespace coney::management::findings {

// The queues of a message that has this routing key and no headers, also those that are down.
inline std::vector<const CatalogQueue*> queues_for_key(const Catalog& version, const Vhost& vhost,
                                                       const Exchange& exchange,
                                                       std::string_view key) {
  std::vector<QueueId> ids;
  RoutingCatalog catalog;
  catalog.advance_to(version);
  catalog.route(vhost, exchange, {.keys = {&key, 1}, .headers = {}}, ids);
  std::vector<const CatalogQueue*> queues(catalog.last_routed().begin(),
                                          catalog.last_routed().end());
  queues.insert(queues.end(), catalog.last_missed().begin(), catalog.last_missed().end());
  return queues;
}

}  // namespace coney::management::findings
