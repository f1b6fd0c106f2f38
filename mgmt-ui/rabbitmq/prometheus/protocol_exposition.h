#pragma once
// The metrics that have the label "protocol". As in RabbitMQ, STOMP counts as "amqp091", and AMQP
// 1.0, the stream protocol and each version of MQTT have their own series. Used by the management's
// thread.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/rabbitmq/prometheus/exposition.h"

namespace coney::management {

// A broker that neither offers nor has seen MQTT has no series for it.
bool exposes_mqtt(const Call& call);

void write_by_protocol(Exposition& out, const Call& call);

}  // namespace coney::management
