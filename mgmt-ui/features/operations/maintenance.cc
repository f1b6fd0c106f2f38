#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/features/operations/meant_node.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/change_log.h"

// Maintenance of a node: it serves no clients, and others lead its queues. Everything else goes on,
// this API and the metrics, too. All nodes know of it, and it ends with the node's next start.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr const char* kReason = "Node was put into maintenance mode";  // RabbitMQ's

NodeNumber own_number(const Call& call) {
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == call.config().node_name) return number;
  }
  return {};
}

void log_change(const Call& call, std::string_view what) {
  log::notice(log::Category::kDefault, "{} {}", who(call.caller, call.request.peer), what);
}

// The others are told first: they must not choose this node while its clients go.
Reply drain(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  log_change(call, "puts the node into maintenance");
  const NodeNumber self = own_number(call);
  if (self == NodeNumber{}) {
    call.services.turn_clients_away(kReason);
    return no_content();
  }
  return carry_out(call, SetMaintenance{self, true}, [&call](const TopologyAnswer&) {
    call.services.turn_clients_away(kReason);
    return no_content();
  });
}

Reply revive(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  log_change(call, "takes the node out of maintenance");
  if (auto failure = call.services.let_clients_in()) {
    return error_answer(500, "internal_error", json::string(*failure));
  }
  const NodeNumber self = own_number(call);
  if (self == NodeNumber{}) return no_content();
  return carry_out(call, SetMaintenance{self, false}, without_content);
}

}  // namespace

void add_maintenance(RouteTable& table) {
  table.add("/api/coney/drain", {post(Need::kAdministrator, drain)});
  table.add("/api/coney/revive", {post(Need::kAdministrator, revive)});
}

}  // namespace coney::management
