#include "broker/client/client_tap.h"

#include "broker/client/consumers.h"

namespace coney {
namespace {

std::string_view self_given_name(const ConnectionIdentity& who) {
  const amqp::Value* given =
      who.client_properties ? who.client_properties->find("connection_name") : nullptr;
  if (const std::string* name = given ? given->as_string() : nullptr) return *name;
  return who.client_id ? *who.client_id : who.container_id;
}

}  // namespace

[[gnu::noinline]] void tap_client(const ClientConnection& connection, ChannelNumber channel,
                                  MessageStep step, std::span<const MessageRef> messages,
                                  std::string_view consumer) {
  assert(connection.shard().tap());
  const ConnectionIdentity& who = connection.identity();
  step.vhost = who.vhost;
  step.client = MessageStep::Client{
      who.user, names_of(who.protocol).listed, who.name, self_given_name(who), channel, consumer};
  connection.shard().tap()->see(step, messages);
}

[[gnu::noinline]] void tap_published(ClientScope& client, std::span<const MessageRef> messages,
                                     std::span<const QueueId> targets, std::string_view reason) {
  tap_client(client.connection(), client.channel(),
             {.kind = MessageStep::Kind::kPublished, .reason = reason, .targets = targets},
             messages);
}

[[gnu::noinline]] void tap_delivered(ClientScope& client, const Consumer& consumer,
                                     std::span<const MessageRef> messages, bool redelivered) {
  MessageStep step{
      .kind = MessageStep::Kind::kDelivered, .redelivered = redelivered, .no_ack = consumer.no_ack};
  if (consumer.direct_reply) {
    step.reason = MessageStep::kDirectReply;
  } else {
    step.queue = consumer.queue_name;
  }
  tap_client(client.connection(), client.channel(), step, messages, consumer.tag);
}

}  // namespace coney
