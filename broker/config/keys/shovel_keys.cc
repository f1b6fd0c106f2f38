#include <sstream>

#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

amqp::Value text_value(const Value& value) {
  return amqp::Value::text(value.text);
}
amqp::Value integer_value(const Value& value) {
  return amqp::Value::int64(value.integer);
}
amqp::Value flag_value(const Value& value) {
  return amqp::Value::boolean(value.boolean);
}
amqp::Value uris_value(const Value& value) {
  amqp::Array uris;
  std::istringstream words(value.text);
  for (std::string uri; words >> uri;) uris.push_back(amqp::Value::text(uri));
  return amqp::Value::array(std::move(uris));
}

// `field`: its name in a dynamic shovel.
template <Text field, amqp::Value (*convert)(const Value&)>
constexpr ConfigKey of_shovel(std::string_view key, ValueRules value, std::string_view help) {
  return {.key = key,
          .section = Section::kShovels,
          .value = value,
          .help = help,
          .secret = key.ends_with("_uri"),
          .coneys_own = true,
          .set = [](Draft& d, const Name& n, const Value& v) {
            d.config.static_shovels[n].set(field.text, convert(v));
          }};
}

constexpr ConfigKey kShovelKeys[] = {
    of_shovel<"src-uri", uris_value>("shovel.static.$name.src_uri", {},
                                     "Source of a static shovel on this node: one or more URIs, "
                                     "separated by spaces. `amqp://` means this broker."),
    of_shovel<"src-protocol", text_value>("shovel.static.$name.src_protocol",
                                          {.type = Type::kChoice, .choices = "amqp091|amqp10"},
                                          "Protocol of the source; `amqp091` when not set."),
    of_shovel<"src-address", text_value>("shovel.static.$name.src_address", {},
                                         "Source address, with `amqp10`."),
    of_shovel<"src-queue", text_value>("shovel.static.$name.src_queue", {}, "Source queue."),
    of_shovel<"src-exchange", text_value>("shovel.static.$name.src_exchange", {},
                                          "Source exchange, as an alternative to `src_queue`."),
    of_shovel<"src-exchange-key", text_value>("shovel.static.$name.src_exchange_key", {},
                                              "Binding key for the source exchange."),
    of_shovel<"src-prefetch-count", integer_value>(
        "shovel.static.$name.src_prefetch_count", {.type = Type::kInteger, .maximum = 65535},
        "Maximum number of messages in flight; 1000 when not set."),
    of_shovel<"dest-uri", uris_value>("shovel.static.$name.dest_uri", {},
                                      "Destination of the shovel, in the same form as `src_uri`."),
    of_shovel<"dest-protocol", text_value>("shovel.static.$name.dest_protocol",
                                           {.type = Type::kChoice, .choices = "amqp091|amqp10"},
                                           "Protocol of the destination; `amqp091` when not set."),
    of_shovel<"dest-address", text_value>("shovel.static.$name.dest_address", {},
                                          "Destination address, with `amqp10`."),
    of_shovel<"dest-queue", text_value>("shovel.static.$name.dest_queue", {}, "Destination queue."),
    of_shovel<"dest-exchange", text_value>(
        "shovel.static.$name.dest_exchange", {},
        "Destination exchange, as an alternative to `dest_queue`. If neither is set, each message "
        "is published to its original exchange."),
    of_shovel<"dest-exchange-key", text_value>(
        "shovel.static.$name.dest_exchange_key", {},
        "Routing key with which all messages are published at the destination."),
    of_shovel<"dest-add-forward-headers", flag_value>(
        "shovel.static.$name.dest_add_forward_headers", {.type = Type::kBoolean},
        "Whether shovelled messages get the header `x-shovelled`."),
    of_shovel<"dest-add-timestamp-header", flag_value>(
        "shovel.static.$name.dest_add_timestamp_header", {.type = Type::kBoolean},
        "Whether shovelled messages get the header `x-shovelled-timestamp`."),
    of_shovel<"ack-mode", text_value>(
        "shovel.static.$name.ack_mode",
        {.type = Type::kChoice, .choices = "on-confirm|on-publish|no-ack"},
        "When a message is acknowledged at the source; `on-confirm` when not set."),
    of_shovel<"reconnect-delay", integer_value>(
        "shovel.static.$name.reconnect_delay", {.type = Type::kInteger, .maximum = 86400},
        "Seconds before the shovel reconnects; 5 when not set, and 0 means never."),
    {.key = "shovel.topology.predeclared",
     .section = Section::kShovels,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether shovels wait for their queues to exist instead of declaring them.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.shovels_are_predeclared = v.boolean; }},
    {.key = "amqp_client.ssl_options.cacertfile",
     .section = Section::kShovels,
     .help = "File with the certificate authorities (PEM) that shovels and federation links trust "
             "for `amqps://` URIs; the system's authorities when not set. An option in a URI takes "
             "precedence over the corresponding `amqp_client.ssl_options` key.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.client_tls.ca_certificate_file = v.text; }},
    {.key = "amqp_client.ssl_options.certfile",
     .section = Section::kShovels,
     .help = "File with the certificate (PEM) that shovels and federation links present to the "
             "other broker.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.client_tls.certificate_file = v.text; }},
    {.key = "amqp_client.ssl_options.keyfile",
     .section = Section::kShovels,
     .help = "File with the private key (PEM) of that certificate; when not set, the key is in the "
             "certificate's file.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.client_tls.key_file = v.text; }},
    {.key = "amqp_client.ssl_options.password",
     .section = Section::kShovels,
     .help = "Password of the private key.",
     .secret = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.client_tls.key_password = v.text; }},
    {.key = "amqp_client.ssl_options.verify",
     .section = Section::kShovels,
     .value = {.type = Type::kChoice, .choices = "verify_none|verify_peer"},
     .fallback = "verify_peer",
     .help = "Whether the other broker's certificate and name are verified.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.client_tls.verify = static_cast<TlsConfig::Verify>(v.choice);
         }},
    {.key = "amqp_client.ssl_options.depth",
     .section = Section::kShovels,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 255},
     .fallback = "10",
     .help = "How many intermediate certificates may stand between the other broker's certificate "
             "and a trusted authority.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.client_tls.depth = static_cast<int>(v.integer); }},
    {.key = "amqp_client.ssl_options.versions.$n",
     .section = Section::kShovels,
     .value = {.type = Type::kChoice, .choices = "tlsv1.3|tlsv1.2|tlsv1.1|tlsv1"},
     .fallback = "tlsv1.3, tlsv1.2",
     .help = "TLS versions to offer, one per key.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.client_tls_versions[n] = v.text; }},
    {.key = "amqp_client.ssl_options.sni",
     .section = Section::kShovels,
     .help = "The name that is sent to the other broker and expected in its certificate; the URI's "
             "host when not set. With `none`, no name is sent or verified.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.client_server_name = v.text == "none" ? "disable" : v.text;
         }},
    {.key = "event_exchange.vhost",
     .section = Section::kShovels,
     .help = "Vhost that contains `amq.rabbitmq.event`; `default_vhost` when not set. If this key "
             "is set, permissions suffice to read the exchange; otherwise a user also needs the "
             "tag `monitoring` or `administrator`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.event_exchange_vhost = v.text; }},
    {.key = "event_exchange.protocol",
     .section = Section::kShovels,
     .value = {.type = Type::kChoice, .choices = "amqp_0_9_1|amqp_1_0"},
     .fallback = "amqp_0_9_1",
     .help = "The form of events. With `amqp_1_0`, their fields are message annotations such as "
             "`x-opt-user-who-performed-action`, so consumers of AMQP 1.0 also get lists and maps.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.has_amqp10_events = v.text == "amqp_1_0"; }},
};

}  // namespace

std::span<const ConfigKey> shovel_keys() {
  return kShovelKeys;
}

}  // namespace coney
