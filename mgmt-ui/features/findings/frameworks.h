#pragma once
// The habits of Celery, Spring AMQP, MassTransit and NServiceBus that look like trouble and are
// none. Pure.

#include "broker/model/stats/stats_event.h"
#include "broker/topology/catalog.h"

namespace coney::management::findings {

// The messages are events that need no subscriber, or replies to a client that has left.
bool may_go_unrouted(const Vhost& vhost, const Unroutable& messages, const ConnectionFacts& sender);
// A Celery worker keeps a task with an ETA unacknowledged until it is due, and raises its prefetch
// for each such task.
bool may_hold_scheduled_tasks(const ConnectionFacts& consumer);

}  // namespace coney::management::findings
