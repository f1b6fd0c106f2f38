#include <boost/json.hpp>

#include "broker/config/known_plugins.h"
#include "broker/config/loader/enabled_plugins.h"
#include "mgmt-ui/features/operations/route_list.h"

// RabbitMQ's plugins by name, for tools that look for them: what they do is built in, or it is not
// there at all.

namespace coney::management {

namespace json = boost::json;

namespace {

Reply list_plugins(Call& call) {
  const PluginList listed = current_plugin_list(call.config());
  json::array plugins;
  for (const KnownPlugin& plugin : known_plugins()) {
    plugins.push_back(json::object{{"name", plugin.name},
                                   {"version", call.config().server_version},
                                   {"built_in", is_built_in_plugin(plugin.name)},
                                   {"running", plugin_runs(plugin.name, call.config())},
                                   {"enabled", plugin_state_name(listed.state_of(plugin.name))}});
  }
  return json_answer(plugins);
}

}  // namespace

void add_plugins(RouteTable& table) {
  table.add("/api/coney/plugins", {get(Need::kManagement, list_plugins)});
}

}  // namespace coney::management
