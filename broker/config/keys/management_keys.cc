#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"
#include "persistence/history/expendable_database.h"

namespace coney {
namespace {

using namespace setting;

// With a slash in front and none behind.
std::string absolute_path(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  if (!path.empty() && !path.starts_with('/')) path.insert(0, 1, '/');
  return path;
}

// "none" or ADDRESS:PORT.
void set_prometheus_listener(Draft& draft, const Name&, const Value& value) {
  draft.no_prometheus = value.text == "none";
  if (draft.no_prometheus) return;
  draft.prometheus_tcp.ip = value.listener.host;
  draft.prometheus_tcp.port = value.listener.port;
}

constexpr ConfigKey kManagementKeys[] = {
    {.key = "management.tcp.port",
     .section = Section::kManagement,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .fallback = "15672",
     .help = "Port of the HTTP API; 0 lets the system pick a free port. If the default port is in "
             "use, the broker starts without the API.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.management_tcp.port = static_cast<uint16_t>(v.integer); }},
    {.key = "management.tcp.ip",
     .section = Section::kManagement,
     .value = {.type = Type::kAddress},
     .help = "Address that the HTTP API listens on; all addresses when not set.",
     .set = [](Draft& d, const Name&, const Value& v) { d.management_tcp.ip = v.text; }},
    {.key = "management.tcp",
     .section = Section::kManagement,
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables the HTTP API's listener without TLS.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value&) { d.no_management = true; }},
    {.key = "management.path_prefix",
     .section = Section::kManagement,
     .help = "Prefix of all paths of the HTTP API, for use behind a proxy. With `/rabbit`, the API "
             "is at `/rabbit/api`.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.path_prefix = absolute_path(v.text); }},
    {.key = "management.cors.allow_origins.$n",
     .section = Section::kManagement,
     .help = "Origins whose pages may use the HTTP API, one per key. `*` allows every origin, but "
             "those pages cannot use the user's login.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.cors_origins[n] = v.text; }},
    {.key = "management.csp.policy",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `Content-Security-Policy` in the answers of the HTTP API and"
             " the dashboard.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.management.headers["content-security-policy"] = v.text;
         }},
    {.key = "management.hsts.policy",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `Strict-Transport-Security` in the answers of the HTTP API "
             "and the dashboard.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.management.headers["strict-transport-security"] = v.text;
         }},
    {.key = "management.headers.content_type_options",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `X-Content-Type-Options` in the answers of the HTTP API and "
             "the dashboard.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.headers["x-content-type-options"] = v.text; }},
    {.key = "management.headers.xss_protection",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `X-XSS-Protection` in the answers of the HTTP API and the "
             "dashboard.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.headers["x-xss-protection"] = v.text; }},
    {.key = "management.headers.frame_options",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `X-Frame-Options` in the answers of the HTTP API and the "
             "dashboard.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.headers["x-frame-options"] = v.text; }},
    {.key = "management.headers.referrer_policy",
     .section = Section::kManagement,
     .value = {.may_be_empty = true},
     .help = "Value of the header `Referrer-Policy` in the answers of the HTTP API and the "
             "dashboard.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.headers["referrer-policy"] = v.text; }},
    {.key = "management.cors.max_age",
     .section = Section::kManagement,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     .fallback = "1800",
     .help = "Seconds for which a browser may cache the response to a CORS preflight request.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.cors_max_age = seconds(v.integer); }},
    {.key = "management.login_session_timeout",
     .section = Section::kManagement,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .fallback = "480",
     .help = "Minutes after which a login cookie expires and the user must log in again.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.management.login_session_timeout = std::chrono::minutes(v.integer);
         }},
    {.key = "management.history.max_size",
     .section = Section::kManagement,
     .value = {.type = Type::kBytes,
               .minimum = ExpendableDatabase::kLeastSize,
               .maximum = std::int64_t{1} << 40,
               .zero = true},
     .fallback = "1000000000",
     .help = "Disk space for the history of queues and nodes; 0 switches the history off.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.history_size = v.integer; }},
    {.key = "management.audit.max_size",
     .section = Section::kManagement,
     .value = {.type = Type::kBytes,
               .minimum = ExpendableDatabase::kLeastSize,
               .maximum = std::int64_t{1} << 40,
               .zero = true},
     .fallback = "250000000",
     .help = "Disk space for the audit log; 0 switches the audit log off.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.audit_size = v.integer; }},
    {.key = "management.audit.retention_days",
     .section = Section::kManagement,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 3650},
     .fallback = "90",
     .help = "Days after which an entry of the audit log is deleted.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.management.audit_retention = std::chrono::days(v.integer);
         }},
    {.key = "management.disable_stats",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the HTTP API omits statistics, as if every request asked it to.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.disable_stats = v.boolean; }},

    {.key = "management.restrictions.operator_policy_changes.disabled",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the HTTP API refuses to set or delete an operator policy. `coneyctl` on the "
             "node still can.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.management.forbids_operator_policy_changes = v.boolean;
         }},
    {.key = "management.restrictions.quorum_queue_replica_operations.disabled",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the HTTP API refuses to add or remove replicas. `coneyctl` on the node still "
             "can.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.forbids_replica_changes = v.boolean; }},
    {.key = "management.require_auth_for_api_reference",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the description of the HTTP API needs a login.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.reference_needs_login = v.boolean; }},
    {.key = "prometheus.tcp.port",
     .section = Section::kManagement,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .fallback = "15692",
     .help = "Port of the Prometheus metrics; 0 lets the system pick a free port. If this key is "
             "not set, the broker starts even when the default port is in use.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.prometheus_tcp.port = static_cast<uint16_t>(v.integer); }},
    {.key = "prometheus.tcp.ip",
     .section = Section::kManagement,
     .value = {.type = Type::kAddress},
     .help = "Address that the metrics are served on; all addresses when not set.",
     .set = [](Draft& d, const Name&, const Value& v) { d.prometheus_tcp.ip = v.text; }},
    {.key = "prometheus.tcp.listener",
     .section = Section::kManagement,
     .value = {.type = Type::kListener, .none = true},
     .help = "Address and port of the metrics in one value. `none` disables the metrics listener "
             "without TLS.",
     .set = set_prometheus_listener},
    {.key = "prometheus.tcp",
     .section = Section::kManagement,
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none` disables the metrics listener without TLS.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value&) { d.no_prometheus = true; }},
    {.key = "prometheus.path",
     .section = Section::kManagement,
     .fallback = "/metrics",
     .help = "Path of the metrics. `/per-object` and the other endpoints are below this path.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.metrics_path = absolute_path(v.text); }},
    {.key = "prometheus.authentication.enabled",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the metrics require a login, as the HTTP API does, by a user with the tag "
             "`monitoring` or `administrator`.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.metrics_need_login = v.boolean; }},
    {.key = "prometheus.return_per_object_metrics",
     .section = Section::kManagement,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether `/metrics` returns a line for each object, as `/metrics/per-object` does.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.management.per_object_metrics = v.boolean; }},
};

}  // namespace

std::span<const ConfigKey> management_keys() {
  return kManagementKeys;
}

}  // namespace coney
