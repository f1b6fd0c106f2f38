#pragma once
// The firehose (broker/model/trace/firehose.h) of one channel: copies of what its client publishes
// and is sent go to the vhost's trace exchange. Used on the connection's shard only.

#include <span>
#include <string_view>

#include "broker/client/client_scope.h"
#include "broker/model/message/message.h"

namespace coney {

// REQUIRES: the vhost is traced, and the catalog has routed this message last.
void trace_published(ClientScope& client, const Message& message,
                     std::span<const std::string_view> routing_keys);
// Nothing when the vhost is not traced.
void trace_delivered(ClientScope& client, const Message& message, std::string_view queue,
                     bool redelivered);

}  // namespace coney
