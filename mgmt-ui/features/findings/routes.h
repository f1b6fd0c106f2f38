#pragma once
// Asks the management's catalog where a message would go. Used by the management's thread.

#include "mgmt-ui/views/services/services.h"

namespace coney::management::findings {

// The queues of a message that has this routing key and no headers, also those that are down.
// REQUIRES: `catalog` is the one with which `services` routes.
inline std::vector<const CatalogQueue*> queues_for_key(Services& services, const Catalog& catalog,
                                                       const Vhost& vhost, const Exchange& exchange,
                                                       std::string_view key) {
  std::vector<QueueId> ids;
  services.route(vhost, exchange, {.keys = {&key, 1}, .headers = {}}, ids);
  std::vector<const CatalogQueue*> queues(catalog.last_routed().begin(),
                                          catalog.last_routed().end());
  queues.insert(queues.end(), catalog.last_missed().begin(), catalog.last_missed().end());
  return queues;
}

}  // namespace coney::management::findings
