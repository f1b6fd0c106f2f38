#include "broker/channel/client_checks.h"

#include "broker/arguments/equivalence.h"
#include "broker/arguments/resource_text.h"
#include "broker/shard/server_context.h"

namespace coney {

namespace {

Question resource_question(ChannelClient& client, Access access, std::string_view kind,
                           std::string_view name) {
  if (kind == "queue") return {Question::Kind::kQueue, client.vhost_name(), access, name};
  return {Question::Kind::kExchange, client.vhost_name(), access,
          permission_name_of_exchange(name)};
}

}  // namespace

bool check_access(ChannelClient& client, const Question& question) {
  const std::optional<bool> is_allowed = client.rights().decide(question);
  if (is_allowed != false) return is_allowed.has_value();
  client.fail(channel_error(ReplyCode::kAccessRefused,
                            to_string(question) + " refused for user '" + client.user() + "'" +
                                client.rights().refusal_detail(question)));
  return false;
}

bool check_access(ChannelClient& client, Access access, std::string_view kind,
                  std::string_view name) {
  return check_access(client, resource_question(client, access, kind, name));
}

bool check_any_access(ChannelClient& client, std::string_view kind, std::string_view name) {
  for (const Access access : {Access::kRead, Access::kWrite}) {
    const auto is_allowed = client.rights().decide(resource_question(client, access, kind, name));
    if (is_allowed != false) return is_allowed.has_value();
  }
  return check_access(client, Access::kConfigure, kind, name);
}

Question topic_question(ChannelClient& client, Access access, std::string_view exchange,
                        std::string_view routing_key) {
  return {Question::Kind::kTopic,
          client.vhost_name(),
          access,
          exchange,
          routing_key,
          client.connection().identity().client_id};
}

bool restricts_keys(ChannelClient& client, const ExchangeRecord& exchange) {
  if (exchange.type != "topic") return false;
  if (!client.principal().further.empty()) return true;
  if (const auto& rights = client.principal().rights)
    return !rights->allows_every_key(topic_question(client, Access::kWrite, exchange.name, ""));
  return client.catalog().find_topic_permission(client.user(), exchange.vhost, exchange.name) !=
         nullptr;
}

bool check_not_default_exchange(ChannelClient& client, std::string_view name) {
  if (!name.empty()) return true;
  client.fail(
      channel_error(ReplyCode::kAccessRefused, "operation not permitted on the default exchange"));
  return false;
}

ProtocolError has_no_leader(ChannelClient& client, std::string_view queue) {
  return channel_error(ReplyCode::kNotFound, "failed to perform operation on " +
                                                 queue_text(queue, client.vhost_name()) +
                                                 " due to timeout");
}

ProtocolError home_is_down(ChannelClient& client, const CatalogQueue& queue) {
  const std::string home(client.catalog().node_name(queue.home));
  return channel_error(ReplyCode::kNotFound,
                       "home node '" + home + "' of " + (queue.record->durable ? "durable " : "") +
                           queue_text(queue.record->name, queue.record->vhost) +
                           " is down or inaccessible");
}

CatalogQueue* lookup_queue(ChannelClient& client, std::string_view name) {
  CatalogQueue* queue = client.vhost().find_queue(name);
  if (!queue) {
    client.fail(channel_error(ReplyCode::kNotFound, "no " + queue_text(name, client.vhost_name())));
    return nullptr;
  }
  if (queue->owner.valid() && queue->owner != client.id().connection) {
    client.fail(exclusive_queue_locked(*queue->record));
    return nullptr;
  }
  if (!queue->id.valid()) {
    client.fail(home_is_down(client, *queue));
    return nullptr;
  }
  return queue;
}

Exchange* lookup_exchange(ChannelClient& client, std::string_view name) {
  Exchange* exchange = client.vhost().find_exchange(name);
  if (!exchange) {
    client.fail(
        channel_error(ReplyCode::kNotFound, "no " + exchange_text(name, client.vhost_name())));
  }
  return exchange;
}

std::optional<std::string> queue_name(ChannelClient& client, std::string_view name) {
  if (!name.empty()) return std::string(name);
  if (!client.last_queue().empty()) return client.last_queue();
  client.fail(channel_error(ReplyCode::kNotFound, "no previously declared queue"));
  return std::nullopt;
}

std::optional<amqp::Table> argument_table(ChannelClient& client, std::string_view bytes) {
  auto table = amqp::decode_table(bytes);
  if (table) {
    table->canonicalize();
    return std::move(*table);
  }
  client.fail(connection_error(ReplyCode::kSyntaxError, "malformed arguments table: " +
                                                            std::string(to_string(table.error()))));
  return std::nullopt;
}

}  // namespace coney
