#include <boost/json.hpp>

#include "broker/topology/definitions/secret_parameters.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"

namespace coney::management {

namespace json = boost::json;

namespace {

bool may_reach_parameter(const Call& call, std::string_view name) {
  return call.caller.is_administrator() || !is_secret_parameter(name);
}

template <Handler kHandler>
Reply unless_secret(Call& call) {
  if (may_reach_parameter(call, call.name("name"))) return kHandler(call);
  return not_authorised(refusal_text(Need::kAdministrator));
}

Reply list_global_parameters(Call& call) {
  std::vector<json::object> rows;
  for (const auto& [name, record] : call.catalog().global_parameters()) {
    // Tools that copy all parameters must not copy a move with its login.
    if (may_reach_parameter(call, name) && !is_hidden_parameter(name))
      rows.push_back(global_parameter_row(*record));
  }
  return list(call.request, std::move(rows));
}

const GlobalParameterRecord* parameter_of(const Call& call) {
  const auto& parameters = call.catalog().global_parameters();
  auto found = parameters.find(call.name("name"));
  return found == parameters.end() ? nullptr : found->second.get();
}

Reply show_global_parameter(Call& call) {
  const GlobalParameterRecord* record = parameter_of(call);
  return record ? show(call.request, global_parameter_row(*record)) : no_such_object();
}

Reply put_global_parameter(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const json::value& value = body->any("value");
  if (body->faults().any()) return bad_request(body->faults());
  return carry_out(call, PutGlobalParameter{{call.name("name"), json::serialize(value)}});
}

Reply delete_global_parameter(Call& call) {
  if (!parameter_of(call)) return no_such_object();
  return carry_out(call, DeleteGlobalParameter{call.name("name")},
                   [](const TopologyAnswer&) { return no_content(); });
}

}  // namespace

void add_global_parameters(RouteTable& table) {
  table.add("/api/global-parameters", {get(Need::kPolicymaker, list_global_parameters)});
  table.add("/api/global-parameters/{name}",
            {get(Need::kPolicymaker, unless_secret<show_global_parameter>),
             put(Need::kPolicymaker, unless_secret<put_global_parameter>),
             del(Need::kPolicymaker, unless_secret<delete_global_parameter>)});
}

}  // namespace coney::management
