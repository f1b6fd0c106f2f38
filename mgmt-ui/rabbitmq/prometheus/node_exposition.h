#pragma once
// Metrics of the node as a whole that stand in no table.

#include "broker/model/arguments/queue_type.h"
#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/rabbitmq/prometheus/exposition.h"

namespace coney::management {

// "rabbit_classic_queue"
std::string_view queue_type_label(QueueType type);

void write_object_counts(Exposition& out, const Call& call);  // connections, queues, ...
// build_info and identity_info. RabbitMQ's boards look for the endpoint's name in the latter:
// "aggregated", "per-object", "detailed".
void write_info(Exposition& out, const Call& call, std::string_view endpoint);
void write_global(Exposition& out, const Call& call);  // by protocol and queue type
void write_alarms(Exposition& out, const Call& call);
void write_memory(Exposition& out, const Call& call);

}  // namespace coney::management
