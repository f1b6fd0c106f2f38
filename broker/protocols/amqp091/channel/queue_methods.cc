#include "broker/access/rules/declared_name.h"
#include "broker/client/exchange_requests.h"
#include "broker/client/queue_requests.h"
#include "broker/model/message/direct_reply.h"
#include "broker/protocols/amqp091/channel/channel.h"
#include "broker/protocols/amqp091/channel/method_handlers.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

// The pseudo-queue or a token, passive or not.
void declare_direct_reply(Channel& channel, const amqp::QueueDeclare& method) {
  ClientScope& client = channel.scope();
  if (client.requests().put_off()) return;
  const auto answer = client.later(
      [&channel, name = std::string(method.queue), no_wait = method.no_wait](bool is_alive) {
        if (!is_alive) return channel.scope().fail_without_queue(name);
        if (!no_wait) channel.send(amqp::QueueDeclareOk{.queue = name, .consumer_count = 1});
      });
  if (method.queue == kDirectReplyQueue) return answer(true);
  const auto address = parse_direct_reply_token(method.queue, client.shard().server().cluster.self);
  if (!address) return client.fail_connection(ReplyCode::kInternalError, "");
  client.requests().ask_direct_reply(*address, answer);
}

ThenCounted answer_declared(Channel& channel, bool no_wait) {
  if (no_wait) return nullptr;
  return [&channel](const QueueCounts& queue) {
    channel.send(amqp::QueueDeclareOk{.queue = queue.name,
                                      .message_count = static_cast<std::uint32_t>(queue.messages),
                                      .consumer_count = queue.consumers});
  };
}

template <typename Answer>
ThenRemoved answer_removed(Channel& channel, bool no_wait) {
  return [&channel, no_wait](std::uint64_t messages) {
    if (!no_wait) channel.send(Answer{.message_count = static_cast<std::uint32_t>(messages)});
  };
}

// Without queue and key both are those of the last declared queue (spec 1.7.2.4).
template <typename Method>
std::optional<BindingRecord> queue_binding(Channel& channel, const Method& method) {
  auto table = channel.argument_table(method.arguments);
  if (!table) return std::nullopt;
  auto name = channel.queue_name(method.queue);
  if (!name) return std::nullopt;
  const bool is_shortcut = method.queue.empty() && method.routing_key.empty();
  std::string key = is_shortcut ? *name : std::string(method.routing_key);
  return BindingRecord{channel.scope().vhost_name(),
                       without_line_ends(method.exchange),
                       DestinationKind::kQueue,
                       without_line_ends(*name),
                       std::move(key),
                       std::move(*table)};
}

}  // namespace

void handle(Channel& channel, const amqp::QueueDeclare& method) {
  if (method.queue.starts_with(kDirectReplyQueue)) return declare_direct_reply(channel, method);
  ThenCounted answer = answer_declared(channel, method.no_wait);
  QueueRecord record;
  record.name = without_line_ends(method.queue);
  if (method.passive) {
    if (declare_queue_passively(channel.scope(), record.name, answer))
      channel.set_last_queue(record.name);
    return;
  }
  auto table = channel.argument_table(method.arguments);
  if (!table) return;
  record.vhost = channel.scope().vhost_name();
  record.durable = method.durable && !method.exclusive;  // It ends with its connection.
  record.exclusive = method.exclusive;
  record.auto_delete = method.auto_delete;
  record.arguments = std::move(*table);
  if (auto name = declare_queue(channel.scope(), std::move(record), std::move(answer)))
    channel.set_last_queue(std::move(*name));
}

void handle(Channel& channel, const amqp::QueueBind& method) {
  if (const auto binding = queue_binding(channel, method))
    add_binding(channel.scope(), *binding, channel.answer<amqp::QueueBindOk>(method.no_wait));
}

void handle(Channel& channel, const amqp::QueueUnbind& method) {
  if (const auto binding = queue_binding(channel, method))
    remove_binding(channel.scope(), *binding, channel.answer<amqp::QueueUnbindOk>());
}

void handle(Channel& channel, const amqp::QueuePurge& method) {
  const auto name = channel.queue_name(method.queue);
  if (!name) return;
  purge_queue(channel.scope(), *name, answer_removed<amqp::QueuePurgeOk>(channel, method.no_wait));
}

void handle(Channel& channel, const amqp::QueueDelete& method) {
  const auto name = channel.queue_name(method.queue);
  if (!name) return;
  delete_queue(channel.scope(), without_line_ends(*name), {method.if_unused, method.if_empty},
               answer_removed<amqp::QueueDeleteOk>(channel, method.no_wait));
}

}  // namespace coney
