#include "broker/channel/binding_methods.h"

#include "broker/arguments/resource_text.h"
#include "broker/channel/client_checks.h"
#include "broker/channel/declared_name.h"
#include "broker/message/direct_reply.h"
#include "broker/shard/history_replay.h"
#include "broker/topology/event_access.h"

namespace coney {
namespace {

// nullopt: failed.
template <typename Method>
std::optional<BindingRecord> exchange_binding(ChannelClient& client, const Method& method) {
  auto table = argument_table(client, method.arguments);
  if (!table) return std::nullopt;
  return BindingRecord{client.vhost_name(),
                       without_line_ends(method.source),
                       DestinationKind::kExchange,
                       without_line_ends(method.destination),
                       std::string(method.routing_key),
                       std::move(*table)};
}

// Without queue and key both are those of the last declared queue (spec 1.7.2.4).
template <typename Method>
std::optional<BindingRecord> queue_binding(ChannelClient& client, const Method& method) {
  auto table = argument_table(client, method.arguments);
  if (!table) return std::nullopt;
  auto name = queue_name(client, method.queue);
  if (!name) return std::nullopt;
  const bool is_shortcut = method.queue.empty() && method.routing_key.empty();
  std::string key = is_shortcut ? *name : std::string(method.routing_key);
  return BindingRecord{client.vhost_name(),     without_line_ends(method.exchange),
                       DestinationKind::kQueue, without_line_ends(*name),
                       std::move(key),          std::move(*table)};
}

bool check_binding(ChannelClient& client, const BindingRecord& binding) {
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  if (to_queue && is_direct_reply_address(binding.destination)) {
    client.fail(channel_error(ReplyCode::kAccessRefused,
                              "cannot bind or unbind to a volatile (direct reply-to) queue"));
    return false;
  }
  const CatalogQueue* queue = to_queue ? client.vhost().find_queue(binding.destination) : nullptr;
  if (queue && !queue->id.valid()) {
    client.fail(home_is_down(client, *queue));
    return false;
  }
  return check_access(client, Access::kWrite, to_queue ? "queue" : "exchange",
                      binding.destination) &&
         (to_queue || check_not_default_exchange(client, binding.destination)) &&
         check_not_default_exchange(client, binding.source) &&
         check_access(client, Access::kRead, "exchange", binding.source);
}

// Shovels and federation links of this broker have no user. Their parameters are checked instead.
bool check_event_access(ChannelClient& client, const BindingRecord& binding) {
  if (client.connection().identity().is_broker() ||
      !is_closed_event_exchange(binding.source, client.principal().tags(client.catalog()),
                                client.shard().config()))
    return true;
  client.fail(channel_error(ReplyCode::kAccessRefused,
                            "read access to " + exchange_text(binding.source, binding.vhost) +
                                " refused for user '" + client.user() +
                                "': reading events requires the monitoring or administrator tag"));
  return false;
}

// The topology checks the catalog's topic permissions itself, but must not wait for a backend. Sets
// Bind::topic_permit. Returns false if the method cannot go on.
bool check_topic(ChannelClient& client, const BindingRecord& binding, std::optional<bool>& permit) {
  if (!client.principal().rights) return true;
  const Exchange* source = client.vhost().find_exchange(binding.source);
  if (!source && client.connection().put_off()) return false;
  permit = source && source->record->type == "topic";
  return !*permit || check_access(client, topic_question(client, Access::kRead, binding.source,
                                                         binding.routing_key));
}

// What the client publishes after the answer comes behind the history.
void after_history(ChannelClient& client, const BindingRecord& binding,
                   const std::function<void()>& then) {
  const Exchange* source = client.vhost().find_exchange(binding.source);
  if (!source || !source->has_queue_for(QueuePurpose::kHistory)) return then();
  Shard& shard = client.shard();
  const QueueId nobody{shard.id(), 0, 0};
  client.connection().await_answer(nobody, [then](QueueAnswer&) { then(); });
  replay_history(shard, binding, [&shard, nobody, caller = client.id().connection] {
    shard.post(shard.id(), QueueAnswerMail{caller, nobody, {}});
  });
}

// `Command`: Bind or Unbind. Answered with `Answer`.
template <typename Command, typename Answer>
void change(ChannelClient& client, std::optional<BindingRecord> binding, bool no_wait) {
  if (!binding || !check_binding(client, *binding)) return;
  if (std::is_same_v<Command, Bind> && !check_event_access(client, *binding)) return;
  std::optional<bool> topic_permit;
  if (!check_topic(client, *binding, topic_permit)) return;
  client.command(Command{*binding, client.user(), client.id().connection,
                         client.connection().identity().client_id, topic_permit},
                 [&client, no_wait, record = *binding](bool existed) {
                   const auto answer = [&client, no_wait] {
                     if (!no_wait) client.send(Answer{});
                   };
                   std::is_same_v<Command, Bind> && !existed ? after_history(client, record, answer)
                                                             : answer();
                 });
}

}  // namespace

void handle(ChannelClient& client, const amqp::ExchangeBind& method) {
  change<Bind, amqp::ExchangeBindOk>(client, exchange_binding(client, method), method.no_wait);
}

void handle(ChannelClient& client, const amqp::ExchangeUnbind& method) {
  change<Unbind, amqp::ExchangeUnbindOk>(client, exchange_binding(client, method), method.no_wait);
}

void handle(ChannelClient& client, const amqp::QueueBind& method) {
  change<Bind, amqp::QueueBindOk>(client, queue_binding(client, method), method.no_wait);
}

void handle(ChannelClient& client, const amqp::QueueUnbind& method) {
  change<Unbind, amqp::QueueUnbindOk>(client, queue_binding(client, method), false);
}

}  // namespace coney
