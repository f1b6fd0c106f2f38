#pragma once
// The metrics that only the stream protocol has. Used by the management's thread.

#include <string_view>

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/rabbitmq/prometheus/exposition.h"

namespace coney::management {

// A broker that neither offers nor has seen the protocol has no series for it.
bool exposes_stream_protocol(const Call& call);

void write_stream_errors(Exposition& out, const Call& call);

// The family of /metrics/detailed that has the lag.
inline constexpr std::string_view kStreamConsumerFamily = "stream_consumer_metrics";
// The largest lag of all consumers.
void write_largest_stream_lag(Exposition& out, const Call& call);
// That of each stream that has consumers, and that `is_wanted` selects by its vhost and name.
void write_stream_lags(Exposition& out, const Call& call, std::string_view prefix,
                       const std::function<bool(std::string_view, std::string_view)>& is_wanted);

}  // namespace coney::management
