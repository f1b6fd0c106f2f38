#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/operations/affected.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/rabbitmq/resources/surveyed.h"

// What would become of queues and connections if a node stopped now, and how far the node's
// replicas are.

namespace coney::management {

namespace json = boost::json;

namespace {

struct Departure {
  AffectedQueues without_majority, other_leader, away, gone;
  std::size_t handovers = 0;  // Queues that the node leads, and that another node can take over.
  std::size_t leaders = 0;    // Replicated queues that the node leads.
};

void judge_replicated(const Call& call, const ClusterCopies& copies, const CatalogQueue& queue,
                      NodeNumber node, Departure& departure) {
  const auto can_lead = [&](const QueueCopy& copy) {
    return copy.node != node && copy.counts() && !call.catalog().nodes().at(copy.node)->drained;
  };
  const QueueCopies group = copies.of(queue);
  if (group.leader == node) ++departure.leaders;
  // The node may still win an election that is under way.
  const bool may_win = group.leader == NodeNumber{} && group.at(node).counts() &&
                       group.has_majority_without(NodeNumber{});
  if ((group.leader == node || may_win) && std::ranges::any_of(group.members, can_lead))
    ++departure.handovers;
  if (copies.needs_node(queue, node)) {
    departure.without_majority.add(*queue.record);
  } else if (leader_of(call, queue) == node) {
    departure.other_leader.add(*queue.record);
  }
}

// Exclusive queues are those of connections.
void judge(const Call& call, const ClusterCopies& copies, const CatalogQueue& queue,
           NodeNumber node, Departure& departure) {
  if (!queue.members.empty()) return judge_replicated(call, copies, queue, node, departure);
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

Answer departure_of(Call& call, const ClusterCopies& copies) {
  const auto node = node_of_path(call);
  if (!node) return no_such_object();
  const auto type = call.request.parameter("type");
  Departure departure;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (!type || queue->record->type == *type) judge(call, copies, *queue, *node, departure);
    }
  }
  const auto connections =
      std::ranges::count_if(tables(call).connections(), [&call](const auto& each) {
        return node_name_of(call, each.second->id) == call.name("node");
      });
  return json_answer(json::object{{"node", call.name("node")},
                                  {"without_majority", view_row(departure.without_majority.take())},
                                  {"other_leader", view_row(departure.other_leader.take())},
                                  {"handovers", departure.handovers},
                                  {"leaders", departure.leaders},
                                  {"away", view_row(departure.away.take())},
                                  {"gone", view_row(departure.gone.take())},
                                  {"connections", connections}});
}

Reply show_departure(Call& call) {
  return after_survey(call, std::bind_front(departure_of, std::ref(call)));
}

std::string_view state_of_copy(const Call& call, const QueueCopy& copy) {
  if (!is_online(call, copy.node)) return "down";
  if (!copy.has_data) return "copying";
  if (!copy.is_current) return "behind";
  return copy.is_complete ? "complete" : "current";
}

Answer replicas_of_node(const Call& call, const ClusterCopies& all) {
  const auto node = node_of_path(call);
  if (!node) return no_such_object();
  const auto only_vhost = call.request.parameter("vhost"),
             only_name = call.request.parameter("name");
  json::array rows;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    if (only_vhost && *only_vhost != vhost_name) continue;
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->members.empty() || (only_name && *only_name != name)) continue;
      const QueueCopies copies = all.of(*queue);
      const bool is_wanted = is_wanted_on(*queue, *node);
      if (!is_wanted && !copies.has_member(*node)) continue;
      rows.push_back(json::object{{"vhost", json_text(vhost_name)},
                                  {"name", json_text(name)},
                                  {"state", state_of_copy(call, copies.at(*node))},
                                  {"wanted", is_wanted},
                                  {"has_leader", copies.leader != NodeNumber{}},
                                  {"has_confirmed_leader", all.has_confirmed_leader(*queue)},
                                  {"can_write", all.can_write(*node)}});
    }
  }
  return json_answer(std::move(rows));
}

Reply list_replicas_of_node(Call& call) {
  return after_survey(call, std::bind_front(replicas_of_node, std::ref(call)));
}

}  // namespace

void add_departure(RouteTable& table) {
  table.add("/api/coney/nodes/{node}/departure", {get(Need::kMonitoring, show_departure)});
  table.add("/api/coney/nodes/{node}/replicas", {get(Need::kMonitoring, list_replicas_of_node)});
}

}  // namespace coney::management
