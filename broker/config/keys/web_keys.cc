#include "broker/config/keys/keys.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr PartOption<WebDraft> kPlaceOptions[] = {
    {.name = "port",
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .help = "",
     .set = [](WebDraft& d, const Name&,
               const Value& v) { d.port = static_cast<std::uint16_t>(v.integer); }},
    {.name = "ip",
     .value = {.type = Type::kAddress},
     .help = "",
     .set = [](WebDraft& d, const Name&, const Value& v) { d.ip = v.text; }},
};

constexpr PartOption<WebDraft> kLimitOptions[] = {
    {.name = "idle_timeout",
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     .fallback = "30000",
     .help =
         "Milliseconds for which a request or a response may make no progress; 0 means no limit.",
     .set = [](WebDraft& d, const Name&, const Value& v) { d.limits.step = timeout(v); }},
    {.name = "request_timeout",
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     .fallback = "75000",
     .help =
         "Milliseconds for which a connection may stay idle between requests; 0 means no limit.",
     .set = [](WebDraft& d, const Name&, const Value& v) { d.limits.idle = timeout(v); }},
    {.name = "max_keepalive",
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kUint32Max},
     .fallback = "0",
     .help = "Maximum number of requests per connection; 0 means no limit.",
     .set = [](WebDraft& d, const Name&,
               const Value& v) { d.limits.requests = static_cast<std::uint32_t>(v.integer); }},
};

constexpr ConfigKey kListenerSwitch = {
    .key = "management.listener.ssl",
    .section = Section::kManagement,
    .value = {.type = Type::kBoolean},
    .fallback = "false",
    .help =
        "Whether the listener `management.listener` uses TLS. It takes its options from "
        "`management.listener.ssl_opts.*`, or uses the certificate of `ssl_options.*` if none of "
        "those keys is set.",
    .set = [](Draft& d, const Name&, const Value& v) { d.management_listener_is_tls = v.boolean; }};

void add_management(std::vector<ConfigKey>& rows) {
  constexpr std::string_view kLimits = "management.tcp.";
  constexpr std::string_view kTls = "ssl_options.";
  add_rows<&Draft::management_tcp, kLimitOptions>(rows, {.prefix = kLimits});
  add_rows<&Draft::management_ssl, kPlaceOptions>(
      rows, {.prefix = "management.ssl.", .like = kLimits, .whose = "the HTTP API over TLS"});
  add_rows<&Draft::management_ssl, kLimitOptions>(
      rows, {.prefix = "management.ssl.", .like = kLimits, .whose = "the HTTP API over TLS"});
  add_rows<&Draft::management_tls, kTlsOptions>(
      rows, {.prefix = "management.ssl.", .like = kTls, .whose = "the HTTP API"});
  add_rows<&Draft::management_listener, kPlaceOptions>(
      rows, {.prefix = "management.listener.",
             .like = kLimits,
             .whose = "the listener `management.listener`, which may use TLS or not"});
  rows.push_back(kListenerSwitch);
  add_rows<&Draft::management_listener, kLimitOptions>(
      rows, {.prefix = "management.listener.server.",
             .like = kLimits,
             .whose = "the listener `management.listener`"});
  add_rows<&Draft::management_listener_tls, kTlsOptions>(
      rows, {.prefix = "management.listener.ssl_opts.",
             .like = kTls,
             .whose = "the listener `management.listener`"});
}

void add_prometheus(std::vector<ConfigKey>& rows) {
  add_rows<&Draft::prometheus_ssl, kPlaceOptions>(
      rows, {.prefix = "prometheus.ssl.",
             .like = "prometheus.tcp.",
             .whose = "the metrics over TLS, whose port is 15691 when not set"});
  add_rows<&Draft::prometheus_tls, kTlsOptions>(
      rows, {.prefix = "prometheus.ssl.", .like = "ssl_options.", .whose = "the metrics"});
}

}  // namespace

std::span<const ConfigKey> web_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows;
    add_management(rows);
    add_prometheus(rows);
    return rows;
  }();
  return kRows;
}

}  // namespace coney
