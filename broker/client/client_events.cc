#include "broker/client/client_events.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/client/client_connection.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

// As Erlang prints it: {127,0,0,1}.
std::string address_term(const SocketAddress& address) {
  const auto bytes = address.bytes();
  const std::size_t step = address.is_v6() ? 2 : 1;
  std::vector<int> parts;
  for (std::size_t at = 0; at < bytes.size(); at += step)
    parts.push_back(step == 2 ? bytes[at] << 8 | bytes[at + 1] : bytes[at]);
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

// A WebSocket puts "Web " in front of the name within the term.
std::string protocol_term(const ConnectionIdentity& identity) {
  std::string term(names_of(identity.protocol).term);
  return identity.is_websocket ? term.insert(term.find('\'') + 1, "Web ") : term;
}

amqp::Table socket_fields(const ConnectionIdentity& identity, bool is_tls) {
  return with_fields({{"auth_mechanism", identity.auth_mechanism},
                      {"host", address_term(identity.server)},
                      {"peer_host", address_term(identity.client)},
                      {"peer_port", identity.client.port()},
                      {"protocol", protocol_term(identity)},
                      {"ssl", is_tls}});
}

const char* type_word(const ConnectionIdentity& identity) {
  return identity.is_direct ? "direct" : "network";
}

void announce_of_client(const char* key, ClientConnection& connection, amqp::Table headers) {
  const ConnectionIdentity& identity = connection.identity();
  connection.shard().routes().announce(
      {key, with_fields({{"vhost", identity.vhost}, {"user_who_performed_action", identity.user}},
                        std::move(headers))});
}

void announce_connection(const char* key, ClientConnection& connection, amqp::Table headers) {
  const ConnectionIdentity& identity = connection.identity();
  if (const amqp::Value* name = identity.client_properties->find("connection_name"))
    headers.set("user_provided_name", *name);
  const amqp::Value* client_id = identity.client_properties->find("client_id");
  if (client_id && traits_of(identity.protocol).is_named_by_client_id)
    headers.set("client_id", *client_id);
  if (identity.protocol == ClientProtocol::kAmqp10)
    headers.set("container_id", amqp::Value::text(identity.container_id));
  announce_of_client(
      key, connection,
      with_fields({{"name", identity.name},
                   {"pid", pid_of(connection)},
                   {"node", connection.shard().server().node_name},
                   {"user", identity.user},
                   {"client_properties", argument_terms(*identity.client_properties)}},
                  std::move(headers)));
}

}  // namespace

std::string pid_of(ClientConnection& connection, ChannelNumber number) {
  const ConnectionId id = connection.id();
  return fmt::format("<{}.{}.{}.{}>", connection.shard().server().node_name, id.generation,
                     std::size_t{id.slot} * kMaxShards + index_of(id.shard), number);
}

void announce_login(ClientConnection& connection, bool is_tls,
                    const std::optional<std::string>& refusal) {
  if (!connection.shard().routes().has_event_listeners()) return;
  const ConnectionIdentity& identity = connection.identity();
  amqp::Table headers = with_fields({{"name", identity.user},
                                     {"connection_name", identity.name},
                                     {"connection_type", type_word(identity)}},
                                    socket_fields(identity, is_tls));
  if (refusal) headers.set("error", amqp::Value::text(*refusal));
  connection.shard().routes().announce(
      {refusal ? "user.authentication.failure" : "user.authentication.success",
       std::move(headers)});
}

void announce_connection_created(ClientConnection& connection, const ConnectionFacts& facts) {
  if (!connection.shard().routes().has_event_listeners()) return;
  const PeerIdentity tls = facts.tls ? *facts.tls : PeerIdentity{};
  announce_connection("connection.created", connection,
                      with_fields({{"type", type_word(connection.identity())},
                                   {"port", facts.port},
                                   {"channel_max", facts.channel_max},
                                   {"frame_max", facts.frame_max},
                                   {"timeout", facts.timeout},
                                   {"connected_at", facts.connected_at},
                                   {"ssl_protocol", tls.protocol},
                                   {"ssl_cipher", tls.cipher},
                                   {"ssl_hash", tls.hash},
                                   {"ssl_key_exchange", tls.key_exchange},
                                   {"peer_cert_subject", tls.subject},
                                   {"peer_cert_issuer", tls.issuer},
                                   {"peer_cert_validity", tls.validity},
                                   {"peer_cert_serial_number", tls.serial_number}},
                                  socket_fields(connection.identity(), facts.tls != nullptr)));
}

void announce_connection_closed(ClientConnection& connection) {
  if (!connection.shard().routes().has_event_listeners()) return;
  const ConnectionIdentity& identity = connection.identity();
  amqp::Table fields;
  if (traits_of(identity.protocol).is_named_by_client_id) {
    fields = with_fields({{"port", identity.server.port()}}, socket_fields(identity, false));
    fields.erase("ssl");
  }
  announce_connection("connection.closed", connection, std::move(fields));
}

void announce_channel(const char* key, ClientConnection& connection, ChannelNumber number) {
  if (!connection.shard().routes().has_event_listeners()) return;
  const ConnectionIdentity& identity = connection.identity();
  if (!traits_of(identity.protocol).shows_channels) return;
  announce_of_client(key, connection,
                     with_fields({{"name", fmt::format("{} ({})", identity.name, number)},
                                  {"number", number},
                                  {"pid", pid_of(connection, number)},
                                  {"connection", pid_of(connection)},
                                  {"user", identity.user}}));
}

void announce_consumer_created(ClientConnection& connection, ChannelNumber number,
                               const ConsumerFacts& facts) {
  if (!connection.shard().routes().has_event_listeners()) return;
  announce_of_client("consumer.created", connection,
                     with_fields({{"consumer_tag", facts.tag},
                                  {"queue", facts.queue_name},
                                  {"channel", pid_of(connection, number)},
                                  {"exclusive", facts.exclusive},
                                  {"ack_required", facts.ack_required},
                                  {"prefetch_count", facts.prefetch_count},
                                  {"arguments", argument_terms(facts.arguments)}}));
}

void announce_consumer_deleted(ClientConnection& connection, ChannelNumber number,
                               const std::string& tag, const std::string& queue) {
  if (!connection.shard().routes().has_event_listeners()) return;
  announce_of_client(
      "consumer.deleted", connection,
      with_fields(
          {{"consumer_tag", tag}, {"queue", queue}, {"channel", pid_of(connection, number)}}));
}

}  // namespace coney
