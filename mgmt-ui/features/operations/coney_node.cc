#include <unistd.h>

#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "broker/base/log/log_level.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/operations/limit_json.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/rabbitmq/resources/node_facts.h"
#include "mgmt-ui/views/stats/statistics.h"

// What command line tools ask of the node and RabbitMQ's API has no path for.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr const char* kStates[] = {"running", "stopped", "starting"};

// It has started when the counts of what a restart brings are known, too.
Services::App state_of(const Services& services) {
  const bool counting = services.statistics().tables().restoring();
  return counting ? Services::App::kStarting : services.app();
}

json::value wait_to_json(const std::optional<ClusterWait>& wait) {
  if (!wait) return nullptr;
  json::array nodes;
  for (const AwaitedNode& node : wait->nodes) {
    nodes.push_back(
        json::object{{"name", node.name}, {"reachable", node.is_reachable}, {"state", node.state}});
  }
  return json::object{{"goal", wait->goal}, {"nodes", std::move(nodes)}};
}

Reply show_own_node(Call& call) {
  const Config& config = call.config();
  const AlarmState alarms = call.services.alarms();
  json::object node{{"name", config.node_name},
                    {"state", kStates[static_cast<std::size_t>(state_of(call.services))]},
                    {"start_failure", call.services.start_failure()},
                    {"waiting", wait_to_json(call.services.cluster_wait())},
                    {"reached_target_cluster_size", has_target_cluster_size(call)},
                    {"stalled", call.services.is_stalled()},
                    {"mem_alarm", alarms.memory},
                    {"disk_free_alarm", alarms.disk},
                    {"pid", ::getpid()},
                    {"rabbitmq_version", config.server_version},
                    {"product_name", "Coney"},
                    {"product_version", CONEY_VERSION},
                    {"serves_mqtt", call.config().mqtt.is_on},
                    {"memory_high_watermark",
                     limit_to_json(call.services.live_settings().memory_high_watermark)}};
  if (call.caller.is_local) node["enabled_plugins_file"] = config.plugins_file;
  return json_answer(node);
}

Reply set_log_level(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string name = body->text("level");
  const auto level = std::ranges::find(log::kLevelNames, name);
  if (!body->faults().any() && level == log::kLevelNames.end()) {
    body->faults().report("/level", json::string("unknown log level"));
  }
  if (body->faults().any()) return bad_request(body->faults());
  log::set_level(static_cast<log::Level>(level - log::kLevelNames.begin()));
  return no_content();
}

Reply rotate_logs(Call&) {
  if (auto problem = log::reopen()) {
    return error_answer(500, "internal_error", json::string(*problem));
  }
  return no_content();
}

}  // namespace

void add_coney_node(RouteTable& table) {
  table.add("/api/coney/node", {get(Need::kManagement, show_own_node)});
  table.add("/api/coney/log-level", {post(Need::kAdministrator, set_log_level)});
  table.add("/api/coney/rotate-logs", {post(Need::kAdministrator, rotate_logs)});
}

}  // namespace coney::management
