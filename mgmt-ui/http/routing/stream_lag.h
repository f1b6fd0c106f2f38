#pragma once
// How far a subscription of the stream protocol is behind its stream. Used by the management's
// thread.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/stats/stream_client_stats.h"

namespace coney::management {

// In messages. As in RabbitMQ, a subscription that waits in its group has no lag.
std::uint64_t offset_lag(const Call& call, std::string_view vhost,
                         const SubscriptionStats& subscription);

}  // namespace coney::management
