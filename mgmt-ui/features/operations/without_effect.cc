#include "broker/topology/without_effect.h"

#include <boost/json.hpp>

#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/listing/listing.h"

// Parameters of RabbitMQ that are kept here and do nothing.

namespace coney::management {

namespace json = boost::json;

namespace {

json::object idle_row(std::string_view component, const std::string& vhost, const std::string& name,
                      const std::string& reason) {
  return {{"component", component}, {"vhost", vhost}, {"name", name}, {"reason", reason}};
}

void add_idle(const Vhost& vhost, std::vector<json::object>& rows) {
  const std::string& name = vhost.record->name;
  for (const auto& [key, parameter] : *vhost.parameters) {
    if (const auto reason = why_without_effect(*parameter)) {
      rows.push_back(idle_row(parameter->component, name, parameter->name, *reason));
    }
  }
}

Reply list_without_effect(Call& call) {
  std::vector<json::object> rows;
  for (const Vhost* vhost : call.directory.vhosts()) {
    if (call.sees(vhost->record->name)) add_idle(*vhost, rows);
  }
  return list(call.request, std::move(rows));
}

}  // namespace

void add_without_effect(RouteTable& table) {
  table.add("/api/coney/without-effect", {get(Need::kManagement, list_without_effect)});
}

}  // namespace coney::management
