#include "broker/access/rules/declared_name.h"
#include "broker/client/exchange_requests.h"
#include "broker/protocols/amqp091/channel/channel.h"
#include "broker/protocols/amqp091/channel/method_handlers.h"

namespace coney {
namespace {

// Returns nullopt if the method has failed.
template <typename Method>
std::optional<BindingRecord> exchange_binding(Channel& channel, const Method& method) {
  auto table = channel.argument_table(method.arguments);
  if (!table) return std::nullopt;
  return BindingRecord{channel.scope().vhost_name(),    without_line_ends(method.source),
                       DestinationKind::kExchange,      without_line_ends(method.destination),
                       std::string(method.routing_key), std::move(*table)};
}

}  // namespace

void handle(Channel& channel, const amqp::ExchangeDeclare& method) {
  auto table = channel.argument_table(method.arguments);
  if (!table) return;
  std::string name = without_line_ends(method.exchange);
  const ThenDone answer = channel.answer<amqp::ExchangeDeclareOk>(method.no_wait);
  if (method.passive) return declare_exchange_passively(channel.scope(), name, answer);
  declare_exchange(channel.scope(),
                   {channel.scope().vhost_name(), std::move(name), std::string(method.type),
                    method.durable, method.auto_delete, method.internal, std::move(*table)},
                   answer);
}

void handle(Channel& channel, const amqp::ExchangeDelete& method) {
  delete_exchange(channel.scope(), without_line_ends(method.exchange), method.if_unused,
                  channel.answer<amqp::ExchangeDeleteOk>(method.no_wait));
}

void handle(Channel& channel, const amqp::ExchangeBind& method) {
  if (const auto binding = exchange_binding(channel, method))
    add_binding(channel.scope(), *binding, channel.answer<amqp::ExchangeBindOk>(method.no_wait));
}

void handle(Channel& channel, const amqp::ExchangeUnbind& method) {
  const auto binding = exchange_binding(channel, method);
  if (!binding) return;
  remove_binding(channel.scope(), *binding, channel.answer<amqp::ExchangeUnbindOk>(method.no_wait));
}

}  // namespace coney
