#include "broker/topology/object_limits.h"

#include <fmt/format.h>

#include "broker/model/arguments/queue_traits.h"
#include "broker/model/arguments/resource_text.h"

namespace coney {

std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const VhostRecord& vhost) {
  // A node that starts for the first time needs its default vhost.
  if (!limits.vhosts || catalog.vhosts().empty() || catalog.find_vhost(vhost.name) ||
      catalog.vhosts().size() < *limits.vhosts)
    return std::nullopt;
  return fmt::format("cannot create vhost '{}': vhost limit of {} is reached", vhost.name,
                     *limits.vhosts);
}

std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const QueueRecord& queue) {
  if (!limits.queues || purpose_of(queue.name, true) == QueuePurpose::kState) return std::nullopt;
  std::uint64_t count = 0;
  for (const auto& [name, vhost] : catalog.vhosts())
    count += vhost->queues.size() - vhost->hidden_queues;
  if (count < *limits.queues) return std::nullopt;
  return fmt::format("cannot declare queue '{}': queue limit in cluster ({}) is reached",
                     queue.name, *limits.queues);
}

std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const ExchangeRecord& exchange) {
  if (!limits.exchanges) return std::nullopt;
  std::uint64_t count = 0;
  for (const auto& [name, vhost] : catalog.vhosts()) count += vhost->exchanges.size();
  if (count < *limits.exchanges) return std::nullopt;
  return fmt::format("cannot declare {}: exchange limit of {} is reached",
                     exchange_text(exchange.name, exchange.vhost), *limits.exchanges);
}

}  // namespace coney
