#include "mgmt-ui/rabbitmq/resources/client_rows.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/rabbitmq/resources/traffic_rows.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/message_stats.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

std::string_view connection_state_text(ConnectionState state) {
  switch (state) {
    case ConnectionState::kRunning:
      return "running";
    case ConnectionState::kBlocking:
      return "blocking";
    case ConnectionState::kBlocked:
      return "blocked";
    case ConnectionState::kFlow:
      return "flow";
  }
  return "running";
}

std::string protocol_text(const ConnectionFacts& connection) {
  if (connection.is_direct()) return "Direct 0-9-1";
  return std::string(connection.is_websocket ? "Web " : "")
      .append(names_of(connection.protocol).listed);
}

namespace {

// In lists what is not there is null, alone it is empty.
void put_tls(const PeerIdentity* tls, bool alone, json::object& to) {
  const auto put = [&](std::string_view name, const std::string* text) {
    if (text && !text->empty()) {
      to[name] = json_text(*text);
    } else {
      to[name] = alone ? json::value("") : json::value();
    }
  };
  to["ssl"] = tls != nullptr;
  put("ssl_protocol", tls ? &tls->protocol : nullptr);
  put("ssl_key_exchange", tls ? &tls->key_exchange : nullptr);
  put("ssl_cipher", tls ? &tls->cipher : nullptr);
  put("ssl_hash", tls ? &tls->hash : nullptr);
  put("peer_cert_subject", tls ? &tls->subject : nullptr);
  put("peer_cert_issuer", tls ? &tls->issuer : nullptr);
  put("peer_cert_validity", tls ? &tls->validity : nullptr);
  put("peer_cert_serial_number", tls ? &tls->serial_number : nullptr);
}

void put_facts(const Call& call, const ConnectionStats& connection, const Columns& columns,
               bool alone, json::object& to) {
  const ConnectionFacts& facts = *connection.facts;
  to["name"] = facts.name;
  to["user"] = facts.user;
  to["user_who_performed_action"] = facts.user;
  to["vhost"] = facts.vhost;
  to["node"] = node_name_of(call, connection.id);
  to["type"] = facts.is_direct() ? "direct" : "network";
  to["protocol"] = protocol_text(facts);
  if (is_stomp(facts.protocol)) to["session_id"] = facts.session_id;
  to["auth_mechanism"] = facts.auth_mechanism;
  to["host"] = facts.host;
  to["port"] = facts.port;
  to["peer_host"] = facts.peer_host;
  to["peer_port"] = facts.peer_port;
  to["channel_max"] = facts.channel_max;
  to["frame_max"] = facts.frame_max;
  to["timeout"] = facts.timeout;
  to["connected_at"] = facts.connected_at;
  put_tls(facts.tls.get(), alone, to);
  put_client_name(facts, to);
  if (facts.client_properties && columns.wants("client_properties")) {
    to["client_properties"] = table_to_shown_json(*facts.client_properties);
  }
}

void put_traffic(const Call& call, const ConnectionStats& connection, json::object& to) {
  const ConnectionCounters& counters = connection.last.counters;
  const std::array<std::uint64_t, 2> counts{counters.recv_oct, counters.send_oct};
  const History* const history = connection.history.get();
  constexpr std::string_view kNames[] = {"recv_oct", "send_oct"};
  for (std::size_t n = 0; n != counts.size(); ++n) {
    put_count(to, kNames[n], counts, std::span(&n, 1), std::span(&history, 1), data_details(call));
  }
  to["recv_cnt"] = counters.recv_cnt;
  to["send_cnt"] = counters.send_cnt;
  to["send_pend"] = connection.last.send_pend;
}

// An MQTT connection shows these numbers of its hidden channel.
void put_mqtt_window(const Call& call, const ConnectionStats& connection, json::object& to) {
  const ChannelStats* channel =
      call.services.statistics().tables().find(ChannelId{connection.id, 1});
  const ChannelGauges gauges = channel ? channel->gauges : ChannelGauges();
  to["messages_unacknowledged"] = gauges.messages_unacknowledged;
  to["messages_unconfirmed"] = gauges.messages_unconfirmed;
  to["prefetch"] = gauges.prefetch_count;
  to["exchange"] = call.config().mqtt.exchange;
}

void put_stream_users(const ConnectionStats& connection, json::object& to) {
  to["publishers"] = connection.stream ? connection.stream->publishers.size() : 0;
  to["subscriptions"] = connection.stream ? connection.stream->subscriptions.size() : 0;
}

}  // namespace

bool sees(const Call& call, const ConnectionFacts& connection) {
  return call.caller.is_monitoring() || call.caller.name == connection.user;
}

std::vector<std::string> blocked_connection_names(const Call& call, std::size_t most) {
  std::vector<std::string> names;
  if (without_statistics(call)) return names;
  for (const auto& [name, connection] : tables(call).connections()) {
    if (names.size() == most) break;
    const ConnectionFacts& facts = *connection->facts;
    if (connection->last.state == ConnectionState::kBlocked && sees(call, facts))
      names.push_back(client_name_view(facts).user_provided_name.value_or(facts.name));
  }
  return names;
}

ClientNameView client_name_view(const ConnectionFacts& connection) {
  ClientNameView view;
  const std::string_view name = client_name(connection);
  if (!name.empty()) view.user_provided_name = json_text(name);
  if (is_amqp10(connection)) view.container_id = json_text(connection.container_id);
  return view;
}

void put_client_name(const ConnectionFacts& connection, json::object& to) {
  put_fields(client_name_view(connection), to);
}

json::object connection_details(const ConnectionStats& connection) {
  const ConnectionFacts& facts = *connection.facts;
  json::object details{
      {"name", facts.name}, {"peer_host", facts.peer_host}, {"peer_port", facts.peer_port}};
  put_client_name(facts, details);
  return details;
}

json::object connection_row(const Call& call, const ConnectionStats& connection,
                            const Columns& columns, bool alone) {
  json::object row;
  put_facts(call, connection, columns, alone, row);
  if (without_statistics(call)) return row;
  put_no_process(row, columns);
  put_traffic(call, connection, row);
  if (is_mqtt(connection.facts->protocol)) put_mqtt_window(call, connection, row);
  if (is_stream_client(*connection.facts)) put_stream_users(connection, row);
  row["channels"] = shows_channels(*connection.facts) ? connection.last.channels : 0;
  row["state"] = connection_state_text(connection.last.state);
  return row;
}

// ---- channels ----

json::object channel_details(const Call& call, const ConnectionStats& connection,
                             ChannelNumber number) {
  const ConnectionFacts& facts = *connection.facts;
  json::object details{{"connection_name", facts.name},
                       {"name", channel_name(connection, number)},
                       {"node", node_name_of(call, connection.id)},
                       {"number", shows_channels(facts) ? number : 0},
                       {"peer_host", facts.peer_host},
                       {"peer_port", facts.peer_port},
                       {"user", facts.user}};
  put_client_name(facts, details);
  return details;
}

namespace {

std::string_view state_of(const ChannelStats& channel) {
  if (channel.gauges.closing) return "closing";
  return channel.connection->last.state == ConnectionState::kFlow ? "flow" : "running";
}

}  // namespace

json::object channel_row(const Call& call, const ChannelStats& channel, const Columns& columns) {
  const ConnectionFacts& facts = *channel.connection->facts;
  const ChannelGauges& gauges = channel.gauges;
  json::object row{{"name", channel_name(*channel.connection, channel.id.number)},
                   {"number", channel.id.number},
                   {"node", node_name_of(call, channel.id.connection)},
                   {"user", facts.user},
                   {"user_who_performed_action", facts.user},
                   {"vhost", facts.vhost},
                   {"connection_details", connection_details(*channel.connection)}};
  if (without_statistics(call)) return row;
  row["state"] = state_of(channel);
  row["confirm"] = gauges.confirm;
  row["transactional"] = gauges.transactional;
  row["prefetch_count"] = gauges.prefetch_count;
  if (gauges.global_prefetch_count != 0) {
    row["global_prefetch_count"] = gauges.global_prefetch_count;
  }
  row["consumer_count"] = gauges.consumers;
  row["messages_unacknowledged"] = gauges.messages_unacknowledged;
  row["messages_unconfirmed"] = gauges.messages_unconfirmed;
  row["messages_uncommitted"] = gauges.messages_uncommitted;
  row["acks_uncommitted"] = gauges.acks_uncommitted;
  row["cached_segments"] = 0;
  row["pending_raft_commands"] = 0;
  put_no_process(row, columns);
  if (columns.wants("message_stats")) {
    const History* const history = channel.history.get();
    json::object messages =
        message_stats({channel.counts, std::span(&history, 1)}, message_details(call));
    if (!messages.empty()) row["message_stats"] = std::move(messages);
  }
  const Statistics& statistics = call.services.statistics();
  if (statistics.now() - channel.changed_at > StatsTables::kIdleAfter) {
    row["idle_since"] = time_text(statistics.date_of(channel.changed_at));
  }
  return row;
}

void put_channel_consumers(const Call& call, const ChannelStats& channel, json::object& row) {
  json::array consumers;
  for (const auto& consumer : call.services.statistics().tables().consumers_of(channel.id)) {
    consumers.push_back(consumer_row(call, consumer));
  }
  row["consumer_details"] = std::move(consumers);
  put_channel_traffic(call, channel, row);
}

// ---- consumers ----

std::optional<std::int64_t> acknowledgement_timeout(const Call& call, std::string_view vhost_name,
                                                    std::string_view queue_name,
                                                    std::optional<std::int64_t> of_consumer) {
  if (of_consumer) return of_consumer;
  const Vhost* vhost = call.directory.find_vhost(vhost_name);
  const CatalogQueue* queue = vhost ? vhost->find_queue(queue_name) : nullptr;
  if (queue && queue->settings->consumer_timeout) return queue->settings->consumer_timeout;
  const auto configured = call.services.live_settings().consumer_timeout;
  return configured ? std::optional<std::int64_t>(configured->count()) : std::nullopt;
}

namespace {

// Null: no limit.
json::value timeout_of(const Call& call, const ConsumerFacts& facts) {
  const auto timeout = acknowledgement_timeout(call, facts.vhost, facts.queue_name, facts.timeout);
  return timeout ? json::value(*timeout) : json::value();
}

struct Activity {
  bool active;
  std::string_view status;
};

Activity activity_of(const Call& call, const ConsumerStats& consumer) {
  if (const SubscriptionStats* subscription = tables(call).find_subscription(consumer.key))
    return {subscription->is_active(), activity_text(subscription->activity)};
  const QueueStats* queue = call.services.statistics().tables().find(consumer.facts->queue);
  if (!queue || !queue->gauges.active_consumer) return {true, "up"};
  if (*queue->gauges.active_consumer == consumer.key) return {true, "single_active"};
  return {false, "waiting"};
}

// REQUIRES: the tables find the consumer's link.
bool has_closed_window(const Call& call, const ConsumerStats& consumer) {
  const ChannelId channel{consumer.key.connection, consumer.key.channel};
  return tables(call).find(channel)->session->remote_incoming_window == 0;
}

}  // namespace

json::object consumer_row(const Call& call, const ConsumerStats& consumer) {
  const ConsumerFacts& facts = *consumer.facts;
  const Activity activity = activity_of(call, consumer);
  json::object row{
      {"arguments", table_to_shown_json(facts.arguments)},
      {"ack_required", facts.ack_required},
      {"active", activity.active},
      {"activity_status", activity.status},
      {"channel_details", channel_details(call, *consumer.connection, consumer.key.channel)},
      {"consumer_tag", json_text(facts.tag)},
      {"consumer_timeout", timeout_of(call, facts)},
      {"exclusive", facts.exclusive},
      {"prefetch_count", facts.prefetch_count},
      {"queue", json::object{{"name", facts.queue_name}, {"vhost", facts.vhost}}}};
  if (const LinkState* link = tables(call).find_link(consumer.key)) {
    row["link_credit"] = link->credit;
    row["session_window_closed"] = has_closed_window(call, consumer);
  }
  return row;
}

LinkConsumersView link_consumers_of(const Call& call, QueueId queue) {
  LinkConsumersView links;
  if (!tables(call).has_seen_amqp10()) return links;
  for (const ConsumerStats& consumer : tables(call).consumers_of(queue)) {
    if (!is_amqp10(*consumer.connection->facts)) continue;
    ++links.count;
    const LinkState* link = tables(call).find_link(consumer.key);
    if (link && (link->credit == 0 || has_closed_window(call, consumer))) ++links.without_credit;
  }
  return links;
}

}  // namespace coney::management
