#include "broker/client/channel_trace.h"

#include "broker/model/trace/firehose.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

TracePlace place_of(ClientScope& client) {
  return {.node = client.shard().server().node_name,
          .vhost = client.vhost_name(),
          .connection = client.connection().identity().name,
          .channel = client.channel(),
          .user = client.user()};
}

// By mail also to queues of this shard: a queue may be in the middle of delivering what is traced.
void publish_trace(ClientScope& client, const MessageRef& trace) {
  const Vhost& vhost = client.vhost();
  const Exchange* exchange = vhost.find_exchange(kTraceExchange);
  if (!exchange) return;
  const std::string_view key = trace->routing_key();
  std::vector<QueueId> queues;
  client.catalog().route(vhost, *exchange, {.keys = {&key, 1}}, queues);
  for (QueueId queue : queues) {
    client.shard().post(queue.shard, PublishMail{.queue = queue, .messages = trace});
  }
}

}  // namespace

void trace_published(ClientScope& client, const Message& message,
                     std::span<const std::string_view> routing_keys) {
  std::vector<std::string_view> queues;
  for (const CatalogQueue* queue : client.catalog().last_routed()) {
    queues.push_back(queue->record->name);
  }
  publish_trace(client, trace_publish(message, place_of(client), routing_keys, queues));
}

void trace_delivered(ClientScope& client, const Message& message, std::string_view queue,
                     bool redelivered) {
  const Vhost* vhost = client.catalog().find_vhost(client.vhost_name());
  if (!vhost || !vhost->tracing || is_trace(message)) return;
  publish_trace(client, trace_delivery(message, place_of(client), queue, redelivered));
}

}  // namespace coney
