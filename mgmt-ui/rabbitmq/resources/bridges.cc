#include <fmt/chrono.h>

#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/parameter_component.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"

// Shovels and federation links of all nodes: how they are, and restarts.

namespace coney::management {

namespace json = boost::json;

namespace {

// By what its pattern has of vhost, name and id, and by "state/down".
bool is_meant_by_path(const Call& call, const BridgeStatus& bridge, bool only_down) {
  const bool of_shovels = call.request.path[1] == "shovels";
  if (is_part_of_move(bridge.kind) || of_shovels != (bridge.kind == BridgeKind::kShovel))
    return false;
  // A static shovel belongs to its node, and to no vhost.
  if (bridge.vhost.empty() ? !call.caller.is_monitoring() : !call.sees(bridge.vhost)) return false;
  if (only_down && bridge.state == BridgeStatus::State::kRunning) return false;
  return std::ranges::all_of(call.names, [&](const auto& part) {
    const amqp::Value* value = bridge.fields.find(part.first);
    return part.first == "node" || (value && *value == amqp::Value::text(call.name(part.first)));
  });
}

using UseBridges = std::function<Answer(const std::vector<BridgeStatus>&)>;

// Calls `use` with those of this node that the path means.
Reply with_bridges(Call& call, bool only_down, const UseBridges& use) {
  return Later([&call, only_down, use](const Respond& respond) {
    call.services.report_bridges([&call, only_down, use, respond](std::vector<BridgeStatus> own) {
      std::erase_if(
          own, [&](const BridgeStatus& each) { return !is_meant_by_path(call, each, only_down); });
      respond(use(own));
    });
  });
}

// The rows of all nodes are filtered and sorted together.
NodeRequest without_query(const Call& call) {
  NodeRequest request = same_request(call);
  request.request.query = {};
  return request;
}

template <bool only_down>
Reply list_bridges(Call& call) {
  if (!call.names.empty() && !call.vhost()) return no_such_object();
  return with_bridges(call, only_down, [&call](const auto& own) {
    std::vector<json::object> rows = rows_in(call.others);
    for (const BridgeStatus& bridge : own) {
      json::object& row = rows.emplace_back(table_to_json(bridge.fields));
      row["node"] = call.config().node_name;
      row["timestamp"] =
          fmt::format("{:%F %T}", fmt::localtime(static_cast<std::time_t>(bridge.since)));
    }
    std::ranges::sort(rows, {}, [](const json::object& row) {
      std::string order;
      for (const char* field : {"vhost", "name", "exchange", "queue", "upstream", "node"}) {
        if (const json::value* value = row.if_contains(field)) order += json::serialize(*value);
      }
      return order;
    });
    return list(call.request, std::move(rows));
  });
}

Reply restart_bridge(Call& call) {
  if (call.names.size() < 2) return no_such_object();
  return with_bridges(call, false, [&call](const auto& own) {
    for (const BridgeStatus& bridge : own) call.services.restart_bridge(bridge.id);
    return own.empty() && call.others.empty() ? no_such_object() : no_content();
  });
}

const ParameterRecord* shovel_of_path(const Call& call) {
  const Vhost* vhost = call.vhost();
  const ParameterKey key{"shovel", call.name("name")};
  return vhost && vhost->parameters->contains(key) ? vhost->parameters->at(key).get() : nullptr;
}

Reply show_shovel(Call& call) {
  const ParameterRecord* shovel = shovel_of_path(call);
  if (!shovel) return no_such_object();
  return show(call.request,
              table_to_json(with_fields({{"value", without_secrets(parameter_value_of(*shovel))},
                                         {"vhost", shovel->vhost},
                                         {"component", "shovel"},
                                         {"name", shovel->name}})));
}

// An internal shovel is deleted only by removing its parameter, as `delete_shovel --force` does.
Reply delete_shovel(Call& call) {
  const ParameterRecord* shovel = shovel_of_path(call);
  if (!shovel) return no_such_object();
  const amqp::Value value = parameter_value_of(*shovel);
  const amqp::Value* internal = value.as_table() ? value.as_table()->find("internal") : nullptr;
  if (internal && internal->as_bool() == true) {
    return error_answer(405, "protected",
                        json::string("Cannot delete protected shovel '" + shovel->name +
                                     "' in virtual host '" + shovel->vhost + "'."));
  }
  return carry_out(call, DeleteParameter{call.name("vhost"), "shovel", call.name("name")},
                   without_content);
}

}  // namespace

void add_bridges(RouteTable& table) {
  const Operation all =
      at_all_nodes(monitored(get(Need::kMonitoring, list_bridges<false>)), without_query);
  const Operation down =
      at_all_nodes(monitored(get(Need::kMonitoring, list_bridges<true>)), without_query);
  const Operation restart = at_all_nodes(del(Need::kPolicymaker, restart_bridge), without_query);
  table.add("/api/shovels", {all});
  table.add("/api/shovels/{vhost}", {all});
  table.add("/api/shovels/vhost/{vhost}/{name}",
            {get(Need::kMonitoring, show_shovel), del(Need::kPolicymaker, delete_shovel)});
  table.add("/api/shovels/vhost/{vhost}/{name}/restart", {restart});
  table.add("/api/federation-links", {all, restart});
  table.add("/api/federation-links/{vhost}", {all, restart});
  table.add("/api/federation-links/state/down", {down});
  table.add("/api/federation-links/{vhost}/state/down", {down});
  table.add("/api/federation-links/vhost/{vhost}/{id}/{node}/restart", {restart});
}

}  // namespace coney::management
