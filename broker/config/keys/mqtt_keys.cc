#include "broker/config/keys/keys.h"
#include "broker/config/keys/protocol_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kMqttKeys[] = {
    {.key = "mqtt.allow_anonymous",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether a client without credentials logs in as `anonymous_login_user`, which is "
             "`guest` for MQTT if it is not set.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.allow_anonymous = v.boolean; }},
    {.key = "mqtt.default_user",
     .section = Section::kMqtt,
     .help = "As in RabbitMQ 3, takes the place of `anonymous_login_user` for MQTT, unless that is "
             "`none`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.mqtt.default_user = v.text; }},
    {.key = "mqtt.default_pass",
     .section = Section::kMqtt,
     .help = "The password of `mqtt.default_user`.",
     .secret = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.mqtt.default_password = v.text; }},
    {.key = "mqtt.vhost",
     .section = Section::kMqtt,
     .fallback = "/",
     .help = "The vhost of clients for which neither the user name, the certificate nor the port "
             "names one.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.mqtt.vhost = v.text; }},
    {.key = "mqtt.exchange",
     .section = Section::kMqtt,
     .fallback = "amq.topic",
     .help = "The topic exchange to which clients publish and subscribe. It must exist in each "
             "vhost that they use.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.mqtt.exchange = v.text; }},
    {.key = "mqtt.prefetch",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0},
     .fallback = "10",
     .help = "Maximum number of unacknowledged messages with QoS 1 or 2 that a client is sent; 0 "
             "means 65535.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.prefetch = v.integer == 0 ? UINT16_MAX : at_most_largest<std::uint16_t>(v);
         }},
    {.key = "mqtt.durable_queue_type",
     .section = Section::kMqtt,
     .value = {.type = Type::kChoice, .choices = "classic|quorum"},
     .fallback = "classic",
     .help = "The type of the queues of persistent sessions. With `quorum`, a session survives its "
             "node.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.has_quorum_sessions = v.text == "quorum"; }},
    {.key = "mqtt.max_session_expiry_interval_seconds",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0, .infinity = true},
     .fallback = "86400",
     .help = "Seconds for which a persistent session is kept at most after its client has left.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.max_session_expiry =
               v.infinite ? std::nullopt : std::optional(at_most_largest<std::uint32_t>(v));
         }},
    {.key = "mqtt.subscription_ttl",
     .section = Section::kMqtt,
     .help = "RabbitMQ 3's form of `mqtt.max_session_expiry_interval_seconds`, which takes "
             "precedence: milliseconds, or `undefined` for no limit.",
     .set = [](Draft& d, const Name&, const Value& v) { d.mqtt_subscription_ttl = v.text; }},
    {.key = "mqtt.max_packet_size_authenticated",
     .section = Section::kMqtt,
     .value = {.type = Type::kBytes, .minimum = 1},
     .fallback = "16777216",
     .help = "Maximum size of a packet from a client that has logged in.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.max_packet_size = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "mqtt.max_packet_size_unauthenticated",
     .section = Section::kMqtt,
     .value = {.type = Type::kBytes, .minimum = 1},
     .fallback = "65536",
     .help = "Maximum size of a CONNECT packet, which includes the will.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.max_packet_size_before_login = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "mqtt.topic_alias_maximum",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0},
     .fallback = "16",
     .help = "Maximum number of topic aliases of an MQTT 5 connection.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.topic_alias_maximum = at_most_largest<std::uint16_t>(v);
         }},
    {.key = "mqtt.mailbox_soft_limit",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0},
     .fallback = "200",
     .help = "Number of QoS 0 messages that may wait for a slow client with a clean session before "
             "messages are dropped; 0 means no limit. A backlog of up to 4 MiB is always kept.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.qos0_backlog = at_most_largest<std::uint32_t>(v); }},
    {.key = "mqtt.max_connections",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of MQTT connections of this node.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.max_connections = limit<std::uint64_t>(v); }},
    {.key = "mqtt.login_timeout",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kUint32Max},
     .fallback = "10000",
     .help = "Milliseconds within which a new client has to log in; 0 means no limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.login_timeout = timeout(v); }},
    {.key = "mqtt.disconnect_on_unauthorized",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether a client is disconnected when it publishes or subscribes without permission.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.disconnect_on_unauthorized = v.boolean; }},
    {.key = "mqtt.ssl_cert_login",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a client with a verified certificate logs in under the name that "
             "`ssl_cert_login_from` selects.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.certificate_login = v.boolean; }},
    {.key = "mqtt.ssl_cert_client_id_from",
     .section = Section::kMqtt,
     .value = {.type = Type::kChoice, .choices = "distinguished_name|subject_alternative_name"},
     .help = "The part of a client's certificate that its client id must equal.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           using enum MqttConfig::ClientIdFrom;
           d.config.mqtt.client_id_from = v.choice == 0 ? kDistinguishedName : kAlternativeName;
         }},
    {.key = "mqtt.ssl_cert_login_san_type",
     .section = Section::kMqtt,
     .value = {.type = Type::kChoice, .choices = "dns|ip|email|uri|other_name"},
     .fallback = "dns",
     .help = "The type of the alternative name that the client id must equal.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.client_id_name_type = v.text; }},
    {.key = "mqtt.ssl_cert_login_san_index",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     .fallback = "0",
     .help = "The index, from 0, among the alternative names of that type.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.client_id_name_index = static_cast<unsigned>(v.integer);
         }},
    {.key = "mqtt.ignore_colons_in_username",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a colon is part of the user name, and does not end the name of a vhost.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.ignores_colons_in_user = v.boolean; }},
    {.key = "mqtt.sparkplug",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the dot in Sparkplug's namespace is escaped, so that `spBv1.0` becomes "
             "`spBv1___0` in routing keys.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.mqtt.sparkplug = v.boolean; }},
    {.key = "mqtt.message_interceptors.incoming.set_client_id_annotation.enabled",
     .section = Section::kMqtt,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help =
         "Whether messages get the header `x-opt-mqtt-client-id` with their publisher's client id.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.annotates_client_id = v.boolean; }},
    {.key = "mqtt.topic_matching",
     .section = Section::kMqtt,
     .value = {.type = Type::kChoice, .choices = "topic|routing_key"},
     .fallback = "topic",
     .help =
         "With `routing_key`, a dot in a topic counts as a slash and `*` in a filter as `+`, as in "
         "RabbitMQ. With `topic`, MQTT messages reach MQTT subscribers as the specification says.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.mqtt.matches_routing_keys = v.text == "routing_key"; }},
    {.key = "mqtt.retained_message_store",
     .section = Section::kMqtt,
     .value = {.type = Type::kChoice,
               .choices = "rabbit_mqtt_retained_msg_store_dets|rabbit_mqtt_retained_msg_store_ets|"
                          "rabbit_mqtt_retained_msg_store_noop"},
     .fallback = "rabbit_mqtt_retained_msg_store_dets",
     .help = "With the store that ends in `noop`, no message is retained. With the others, "
             "retained messages are kept on disk and replicated.",
     // finish_protocols() applies this key, because it takes precedence over the next.
     .set = [](Draft&, const Name&, const Value&) {}},
    {.key = "mqtt.retained_message_store.max_messages",
     .section = Section::kMqtt,
     .value = {.type = Type::kInteger, .minimum = 0, .infinity = true},
     .fallback = "100000",
     .help = "Maximum number of retained messages in each vhost.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.max_retained_messages = limit<std::uint64_t>(v).value_or(UINT64_MAX);
         }},
    {.key = "mqtt.retained_message_store.max_size_bytes",
     .section = Section::kMqtt,
     .value = {.type = Type::kBytes, .minimum = 0, .infinity = true},
     .fallback = "1073741824",
     .help = "Maximum size of all retained messages in each vhost.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.mqtt.max_retained_bytes = limit<std::uint64_t>(v).value_or(UINT64_MAX);
         }},
};

}  // namespace

std::span<const ConfigKey> mqtt_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows;
    add_rows<&Draft::mqtt, kProtocolListenerOptions>(
        rows, {.prefix = "mqtt.", .section = Section::kMqtt});
    add_rows<&Draft::mqtt, kProtocolSocketOptions>(rows, {.prefix = "mqtt.tcp_listen_options.",
                                                          .section = Section::kMqtt,
                                                          .like = "tcp_listen_options.",
                                                          .whose = "MQTT"});
    rows.insert(rows.end(), std::begin(kMqttKeys), std::end(kMqttKeys));
    return rows;
  }();
  return kRows;
}

}  // namespace coney
