#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kListenerKeys[] = {
    {.key = "listeners.tcp.$name",
     .section = Section::kListeners,
     .value = {.type = Type::kListener},
     .fallback = "5672",
     .help = "Listener for AMQP over TCP: a port (on all addresses, IPv4 and IPv6), or an address "
             "and a port. Use different names for several listeners. Setting any of these keys "
             "replaces the listener `default`.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.tcp_listeners[n] = v.listener; }},
    {.key = "listeners.tcp",
     .section = Section::kListeners,
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables all TCP listeners, even if `listeners.tcp.$name` is set.",
     .set = [](Draft& d, const Name&, const Value&) { d.no_tcp_listeners = true; }},
    {.key = "listeners.ssl.$name",
     .section = Section::kListeners,
     .value = {.type = Type::kListener},
     .help = "Listener for AMQP over TLS, in the same form as `listeners.tcp.$name`. The usual "
             "port is 5671.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.tls_listeners[n] = v.listener; }},
    {.key = "listeners.ssl",
     .section = Section::kListeners,
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables all TLS listeners, even if `listeners.ssl.$name` is set.",
     .set = [](Draft& d, const Name&, const Value&) { d.no_tls_listeners = true; }},
    {.key = "tcp_listen_options.backlog",
     .section = Section::kListeners,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .fallback = "1024",
     .help = "Maximum number of connections that wait to be accepted, per listening socket.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.tcp_listen.backlog = static_cast<int>(v.integer); }},
    {.key = "tcp_listen_options.nodelay",
     .section = Section::kListeners,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "TCP_NODELAY on accepted connections.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.tcp_listen.nodelay = v.boolean; }},
    {.key = "tcp_listen_options.keepalive",
     .section = Section::kListeners,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "SO_KEEPALIVE on accepted connections.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.tcp_listen.keepalive = v.boolean; }},
    {.key = "tcp_listen_options.sndbuf",
     .section = Section::kListeners,
     .value = {.type = Type::kBytes, .minimum = 1, .maximum = kInt32Max},
     .help = "SO_SNDBUF of accepted connections; left to the kernel when not set.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.tcp_listen.send_buffer = limit<int>(v); }},
    {.key = "tcp_listen_options.recbuf",
     .section = Section::kListeners,
     .value = {.type = Type::kBytes, .minimum = 1, .maximum = kInt32Max},
     .help = "SO_RCVBUF of accepted connections; left to the kernel when not set.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.tcp_listen.receive_buffer = limit<int>(v); }},
    {.key = "proxy_protocol",
     .section = Section::kListeners,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether every connection must begin with a PROXY protocol header, version 1 or 2.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.proxy_protocol = v.boolean; }},
    {.key = "proxy_protocol.trusted_sources",
     .section = Section::kListeners,
     .value = {.type = Type::kNetworks},
     .fallback = "127.0.0.0/8, ::1",
     .help = "Networks from which PROXY protocol headers, and the HTTP headers `X-Forwarded-For` "
             "and `Forwarded`, are trusted.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.proxy_trusted_sources = v.networks; }},
};

}  // namespace

std::span<const ConfigKey> listener_keys() {
  return kListenerKeys;
}

}  // namespace coney
