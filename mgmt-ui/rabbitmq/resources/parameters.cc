#include <boost/json.hpp>

#include "broker/access/rules/declared_name.h"
#include "broker/topology/definitions/policy_json.h"
#include "broker/topology/event_access.h"
#include "broker/topology/parameter_component.h"
#include "broker/topology/vhost_quota.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "protocols/amqp10/address.h"

// Runtime parameters. Operator policies and limits of vhosts are no parameters in Coney, but they
// are listed as RabbitMQ lists them.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::string_view kLimits = "vhost-limits";
constexpr std::string_view kOperatorPolicy = "operator_policy";

json::object row(json::value value, const std::string& vhost, std::string_view component,
                 const std::string& name) {
  return {{"value", std::move(value)}, {"vhost", vhost}, {"component", component}, {"name", name}};
}

// `component` empty: every one.
void add_rows(const Vhost& vhost, std::string_view component, std::vector<json::object>& rows) {
  const auto wanted = [&](std::string_view one) { return component.empty() || one == component; };
  const std::string& name = vhost.record->name;
  if (wanted(kOperatorPolicy)) {
    for (const CompiledPolicy& policy : vhost.policies->operators) {
      rows.push_back(
          row(policy_to_json(*policy.record()), name, kOperatorPolicy, policy.record()->name));
    }
  }
  for (const auto& [key, record] : *vhost.parameters) {
    if (wanted(key.first)) rows.push_back(parameter_row(*record));
  }
  json::object limits = limits_to_json(*vhost.record);
  if (wanted(kLimits) && !limits.empty()) {
    rows.push_back(row(std::move(limits), name, kLimits, "limits"));
  }
}

Reply list_all(Call& call, std::string_view component) {
  std::vector<json::object> rows;
  for (const Vhost* vhost : call.directory.vhosts()) {
    if (call.sees(vhost->record->name)) add_rows(*vhost, component, rows);
  }
  return list(call.request, std::move(rows));
}

Reply list_parameters(Call& call) {
  return list_all(call, "");
}

Reply list_component(Call& call) {
  return list_all(call, call.name("component"));
}

Reply list_component_of_vhost(Call& call) {
  const Vhost* vhost = call.vhost();
  if (!vhost) return no_such_object();
  std::vector<json::object> rows;
  add_rows(*vhost, call.name("component"), rows);
  return list(call.request, std::move(rows));
}

std::optional<json::object> row_of_path(const Call& call) {
  const Vhost* vhost = call.vhost();
  if (!vhost) return std::nullopt;
  std::vector<json::object> rows;
  add_rows(*vhost, call.name("component"), rows);
  for (json::object& one : rows) {
    if (one.at("name").as_string() == call.name("name")) return std::move(one);
  }
  return std::nullopt;
}

Reply show_parameter(Call& call) {
  auto found = row_of_path(call);
  return found ? show(call.request, std::move(*found)) : no_such_object();
}

// A URI without a host needs no password, so it may name only vhosts that the caller may use.
std::optional<std::string> forbidden_vhost(const Call& call, const ParameterRecord& record) {
  const amqp::Value value = parameter_value_of(record);
  if (call.caller.is_local || !value.as_table()) return std::nullopt;
  for (const std::string end : {"src-", "dest-", ""}) {
    for (const AmqpUri& uri : uris_in(*value.as_table(), end, end.empty() ? record.vhost : "/")) {
      if (uri.host.empty() && !call.may_use(uri.vhost)) return uri.vhost;
    }
  }
  return std::nullopt;
}

// An address of RabbitMQ 3 may name an exchange, too.
std::optional<std::string> exchange_read_by(const amqp::Table& definition, const std::string& end) {
  const amqp::Value* exchange = definition.find(end + "exchange");
  if (exchange && exchange->as_string()) return *exchange->as_string();
  const amqp::Value* text = definition.find(end + "address");
  const auto address =
      text && text->as_string() ? amqp10::parse_source(*text->as_string()) : std::nullopt;
  if (address && address->kind == amqp10::Address::Kind::kExchange) return address->name;
  return std::nullopt;
}

// A shovel or a link without a host binds as the broker itself, whoever has set its parameter. A
// member of an upstream set has no URI, and may stand for any upstream.
bool reads_closed_events(const Call& call, const amqp::Value& value) {
  if (call.caller.is_local) return false;
  if (const amqp::Array* members = value.as_array()) {
    return std::ranges::any_of(
        *members, [&call](const auto& each) { return reads_closed_events(call, each); });
  }
  if (!value.as_table()) return false;
  for (const std::string end : {"src-", ""}) {
    const std::optional<std::string> exchange = exchange_read_by(*value.as_table(), end);
    if (!exchange) continue;
    const auto uris = uris_in(*value.as_table(), end);
    const bool is_local = uris.empty() || std::ranges::any_of(uris, [](const AmqpUri& uri) {
                            return uri.host.empty();
                          });
    if (is_local &&
        is_closed_event_exchange(without_line_ends(*exchange), call.caller.tags, call.config()))
      return true;
  }
  return false;
}

// A tenant's policymaker must not lift the tenant's quota.
std::optional<Answer> guard_quota(const Call& call, const json::value& value) {
  if (call.caller.is_administrator()) return std::nullopt;
  const json::object* limits = value.if_object();
  const bool has_quota = (call.vhost() && !quota_limits_of(*call.vhost()).empty()) ||
                         (limits && (limits->contains(VhostQuota::kStoredBytes) ||
                                     limits->contains(VhostQuota::kPublishRate)));
  const std::string& component = call.name("component");
  if (component != kQuotaComponent && !(component == kLimits && has_quota)) return std::nullopt;
  return not_authorised("Not administrator user");
}

Reply put_parameter(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const json::value& value = body->any("value");
  if (body->faults().any()) return bad_request(body->faults());
  if (auto refusal = guard_quota(call, value)) return std::move(*refusal);
  ParameterRecord record{call.name("vhost"), call.name("component"), call.name("name"),
                         json::serialize(value)};
  if (const auto vhost = forbidden_vhost(call, record)) {
    return bad_request(json::string("Validation failed\n\nuser \"" + call.caller.name +
                                    "\" may not connect to vhost \"" + *vhost + "\"\n"));
  }
  if (reads_closed_events(call, parameter_value_of(record))) {
    return not_authorised("Reading events requires the monitoring or administrator tag.");
  }
  return carry_out(call, PutParameter{std::move(record)});
}

Reply delete_parameter(Call& call) {
  const bool clears_quota = call.vhost() && call.name("component") == kLimits &&
                            call.name("name") == kQuotaName &&
                            !quota_limits_of(*call.vhost()).empty();
  if (!row_of_path(call) && !clears_quota) return no_such_object();
  if (auto refusal = guard_quota(call, {})) return std::move(*refusal);
  return carry_out(call,
                   DeleteParameter{call.name("vhost"), call.name("component"), call.name("name")},
                   [](const TopologyAnswer&) { return no_content(); });
}

}  // namespace

void add_parameters(RouteTable& table) {
  table.add("/api/parameters", {get(Need::kPolicymaker, list_parameters)});
  table.add("/api/parameters/{component}", {get(Need::kPolicymaker, list_component)});
  table.add("/api/parameters/{component}/{vhost}",
            {get(Need::kPolicymaker, list_component_of_vhost)});
  table.add("/api/parameters/{component}/{vhost}/{name}",
            {get(Need::kPolicymaker, show_parameter), put(Need::kPolicymaker, put_parameter),
             del(Need::kPolicymaker, delete_parameter)});
}

}  // namespace coney::management
