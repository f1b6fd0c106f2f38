#pragma once
// What a scrape is about. As with RabbitMQ that is one node, so that boards add the nodes up;
// with ?scope=cluster it is all of them.

#include "mgmt-ui/http/routing/tables_of.h"

namespace coney::management {

inline const StatsTables& scraped(const Call& call) {
  const bool is_all = call.request.parameter("scope") == "cluster";
  return is_all ? tables(call) : call.services.statistics().own();
}

// A replicated queue counts where it is led.
inline bool is_scraped(const Call& call, const CatalogQueue& queue) {
  if (&scraped(call) == &tables(call)) return true;
  if (queue.members.empty()) return queue.id.valid() && node_of(queue.id.shard) == NodeNumber{};
  const QueueStats* stats = scraped(call).find(queue.id);
  return stats && stats->gauges.leader != NodeNumber{};
}

}  // namespace coney::management
