#include <boost/json.hpp>

#include "broker/model/policy/policy_check.h"
#include "broker/topology/vhost_quota.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/limit_value.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

namespace coney::management {

namespace json = boost::json;

namespace {

void add_row(const Vhost& vhost, std::vector<json::object>& rows) {
  json::object limits = limits_to_json(*vhost.record);
  for (const auto& [name, value] : quota_limits_of(vhost)) limits[name] = *value;
  if (!limits.empty())
    rows.push_back({{"vhost", vhost.record->name}, {"value", std::move(limits)}});
}

Reply list_vhost_limits(Call& call) {
  std::vector<json::object> rows;
  for (const Vhost* vhost : call.directory.vhosts()) {
    if (!call.monitors(vhost->record->name)) continue;
    const std::size_t before = rows.size();
    add_row(*vhost, rows);
    // A vhost whose last limit was deleted stays in this list, though not in the list of its own.
    if (rows.size() == before && vhost->parameters->contains({"vhost-limits", "limits"})) {
      rows.push_back({{"vhost", vhost->record->name}, {"value", json::object()}});
    }
  }
  return list(call.request, ReadyRows(std::move(rows), "vhost"));
}

Reply list_limits_of_vhost(Call& call) {
  const Vhost* vhost = call.vhost();
  if (!vhost) return no_such_object();
  std::vector<json::object> rows;
  add_row(*vhost, rows);
  return list(call.request, ReadyRows(std::move(rows), "vhost"));
}

Reply put_vhost_limit(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  if (!call.vhost()) return not_found("vhost_not_found");
  const std::string& name = call.name("name");
  const json::value& value = body->any("value");
  if (!body->faults().any() && !value.is_int64()) {
    body->faults().report("/value",
                          json::string(validation_failed(not_a_number(name, value) + "\n")));
  }
  if (body->faults().any()) return bad_request(body->faults());
  return carry_out(call, SetVhostLimits{call.name("vhost"), {{name, value.get_int64()}}},
                   without_content);
}

Reply delete_vhost_limit(Call& call) {
  if (!call.vhost()) return no_such_object();
  return carry_out(call, SetVhostLimits{call.name("vhost"), {{call.name("name"), std::nullopt}}},
                   without_content);
}

}  // namespace

void add_vhost_limits(RouteTable& table) {
  table.add_without_head("/api/vhost-limits", {get(Need::kManagement, list_vhost_limits)});
  table.add_without_head("/api/vhost-limits/{vhost}",
                         {monitored(get(Need::kManagement, list_limits_of_vhost))});
  table.add("/api/vhost-limits/{vhost}/{name}", {put(Need::kAdministrator, put_vhost_limit),
                                                 del(Need::kAdministrator, delete_vhost_limit)});
}

}  // namespace coney::management
