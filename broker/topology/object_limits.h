#pragma once
// The configured limits on the vhosts, queues and exchanges of a cluster. Each function returns
// RabbitMQ's text if there is no room for one more. Pure.

#include <optional>
#include <string>

#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const VhostRecord& vhost);
std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const QueueRecord& queue);
std::optional<std::string> check_room(const Catalog& catalog, const ObjectLimits& limits,
                                      const ExchangeRecord& exchange);

}  // namespace coney
