#pragma once
// The keys that the listeners of MQTT, STOMP and the stream protocol all have. For the files of
// this folder.

#include <limits>

#include "broker/config/keys/repeated_rows.h"

namespace coney::setting {

inline constexpr PartOption<ProtocolDraft> kProtocolListenerOptions[] = {
    {.name = "enabled",
     .value = {.type = Type::kBoolean},
     .help = "`true` has the effect of the plugin's name in `enabled_plugins`: it opens the usual "
             "port, unless a key names another TCP listener. `false` closes all listeners of the "
             "protocol, apart from those for WebSockets.",
     .coneys_own = true,
     .set = [](ProtocolDraft& d, const Name&, const Value& v) { d.is_enabled = v.boolean; }},
    {.name = "listeners.tcp.$name",
     .value = {.type = Type::kListener},
     .help = "Listener over TCP, in the same form as `listeners.tcp.$name`. It opens without the "
             "plugin, too. The usual port is 1883 for MQTT, 61613 for STOMP and 5552 for "
             "the stream protocol.",
     .set = [](ProtocolDraft& d, const Name& n, const Value& v) { d.tcp[n] = v.listener; }},
    {.name = "listeners.tcp",
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables the protocol's TCP listeners.",
     .set = [](ProtocolDraft& d, const Name&, const Value&) { d.no_tcp = true; }},
    {.name = "listeners.ssl.$name",
     .value = {.type = Type::kListener},
     .help = "Listener over TLS, with the options of `ssl_options.*`. The usual port is 8883 for "
             "MQTT, 61614 for STOMP and 5551 for the stream protocol.",
     .set = [](ProtocolDraft& d, const Name& n, const Value& v) { d.tls[n] = v.listener; }},
    {.name = "listeners.ssl",
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables the protocol's TLS listeners.",
     .set = [](ProtocolDraft& d, const Name&, const Value&) { d.no_tls = true; }},
    {.name = "proxy_protocol",
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Same as `proxy_protocol`, for these listeners.",
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.proxy_protocol = v.boolean; }},
};

// They follow the prefix `tcp_listen_options.`, whose rows have the help.
inline constexpr PartOption<ProtocolDraft> kProtocolSocketOptions[] = {
    {.name = "backlog",
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .fallback = "16384",
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.sockets.backlog = static_cast<int>(v.integer); }},
    {.name = "nodelay",
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.sockets.nodelay = v.boolean; }},
    {.name = "keepalive",
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.sockets.keepalive = v.boolean; }},
    {.name = "sndbuf",
     .value = {.type = Type::kBytes, .minimum = 1, .maximum = kInt32Max},
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.sockets.send_buffer = limit<int>(v); }},
    {.name = "recbuf",
     .value = {.type = Type::kBytes, .minimum = 1, .maximum = kInt32Max},
     .set = [](ProtocolDraft& d, const Name&,
               const Value& v) { d.config.sockets.receive_buffer = limit<int>(v); }},
};

// RabbitMQ takes numbers that the protocol cannot express, so these count as the largest that it
// can.
template <typename T>
T at_most_largest(const Value& value) {
  return static_cast<T>(std::min<std::int64_t>(value.integer, std::numeric_limits<T>::max()));
}

}  // namespace coney::setting
