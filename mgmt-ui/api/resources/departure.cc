#include <boost/json.hpp>

#include "mgmt-ui/api/resources/affected.h"
#include "mgmt-ui/api/resources/resources.h"
#include "mgmt-ui/api/resources/rows.h"
#include "mgmt-ui/api/routing/forwarding.h"
#include "mgmt-ui/api/routing/tables_of.h"

// What would become of queues and connections if a node stopped now.

namespace coney::management {

namespace json = boost::json;

namespace {

struct Departure {
  AffectedQueues without_majority, other_leader, away, gone;
};

void judge_replicated(const Call& call, const CatalogQueue& queue, NodeNumber node,
                      Departure& departure) {
  if (needs_node(call, queue, node)) {
    departure.without_majority.add(*queue.record);
  } else if (leader_of(call, queue) == node) {
    departure.other_leader.add(*queue.record);
  }
}

// Exclusive queues are those of connections.
void judge(const Call& call, const CatalogQueue& queue, NodeNumber node, Departure& departure) {
  if (!queue.members.empty()) return judge_replicated(call, queue, node, departure);
  if (queue.home != node || queue.record->exclusive) return;
  (queue.record->durable ? departure.away : departure.gone).add(*queue.record);
}

// nullopt: there is no such node. 0: this one, which is in no cluster.
std::optional<NodeNumber> node_of_path(const Call& call) {
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == call.name("node")) return number;
  }
  if (call.name("node") == call.config().node_name) return NodeNumber{};
  return std::nullopt;
}

Reply show_departure(Call& call) {
  const auto node = node_of_path(call);
  if (!node) return no_such_object();
  const auto type = call.request.parameter("type");
  Departure departure;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (!type || queue->record->type == *type) judge(call, *queue, *node, departure);
    }
  }
  const auto connections =
      std::ranges::count_if(tables(call).connections(), [&call](const auto& each) {
        return node_name_of(call, each.second->id) == call.name("node");
      });
  return json_answer(json::object{{"node", call.name("node")},
                                  {"without_majority", departure.without_majority.take()},
                                  {"other_leader", departure.other_leader.take()},
                                  {"away", departure.away.take()},
                                  {"gone", departure.gone.take()},
                                  {"connections", connections}});
}

}  // namespace

void add_departure(RouteTable& table) {
  table.add("/api/coney/nodes/{node}/departure", {current(get(Need::kMonitoring, show_departure))});
}

}  // namespace coney::management
