#pragma once
// The endpoints of RabbitMQ's Prometheus plugin, which ask for no login unless the configuration
// says so, and whose path it may change:
//
//   /metrics               sums over all objects (/metrics/default is the same)
//   /metrics/per-object    a line for each object
//   /metrics/detailed      ?family=queue_metrics&family=...&vhost=...
//   /metrics/memory-breakdown
//
// ?top=N, on those with objects: only the N queues with most messages, and channels and connections
// with most traffic.

#include "broker/config/config.h"
#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

RouteTable metrics_routes(const ManagementConfig& config = {});

}  // namespace coney::management
