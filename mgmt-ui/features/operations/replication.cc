#include "mgmt-ui/features/operations/replication.h"

#include <map>

#include "broker/topology/queue_members.h"
#include "mgmt-ui/features/operations/affected.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/views/cluster/cluster_copies.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace {

enum class Lag : std::uint8_t { kNone, kDown, kBehind };

struct Lagging {
  AffectedQueues down, behind;
};

using LaggingNodes = std::map<NodeNumber, Lagging>;

Lag lag_of(const Call& call, const QueueCopies& copies, NodeNumber node) {
  if (!is_online(call, node)) return Lag::kDown;
  return copies.leader != NodeNumber{} && !copies.at(node).is_current ? Lag::kBehind : Lag::kNone;
}

void look_at(const Call& call, const CatalogQueue& queue, LaggingNodes& lagging) {
  const QueueCopies copies = ClusterCopies(call.services, call.catalog()).of(queue);
  for (const MemberId member : queue.members) {
    const NodeNumber node = node_of(member);
    if (call.catalog().node_name(node).empty()) continue;  // it has left the cluster for good
    const Lag lag = lag_of(call, copies, node);
    if (lag == Lag::kNone) continue;
    (lag == Lag::kDown ? lagging[node].down : lagging[node].behind).add(*queue.record);
  }
}

// A broker that is meant to be alone lacks no replicas.
bool is_meant_as_cluster(const Call& call) {
  const ClusterConfig& cluster = call.config().cluster;
  const std::size_t nodes = call.catalog().nodes().size();
  return nodes != 0 && std::max({nodes, cluster.nodes.size(), cluster.size_hint}) > 1;
}

bool has_lost_majority_lately(const Call& call, const CatalogQueue& queue) {
  constexpr std::int64_t kDay = 86'400'000;
  const QueueStats* stats = call.services.statistics().tables().find(queue.id);
  const auto time = static_cast<std::int64_t>(stats ? stats->gauges.majority_lost_at : 0);
  return time != 0 && call.services.wall_milliseconds() - kDay < time;
}

Reply show_replication(Call& call) {
  return json_answer(view_row(replication_view(call)));
}

}  // namespace

ReplicationView replication_view(const Call& call) {
  if (call.catalog().nodes().empty()) return {};
  AffectedQueues without_majority, majority_lost, too_few_replicas;
  LaggingNodes lagging;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->owner.valid()) continue;  // It has no replicas, and there may be very many.
      look_at(call, *queue, lagging);
      if (has_lost_majority_lately(call, *queue)) majority_lost.add(*queue->record);
      const std::size_t asked =
          replicas_asked_for(call.catalog(), *queue->record, queue->settings->type);
      if (queue_state(call, *queue) == "minority") {
        without_majority.add(*queue->record);
      } else if (replica_count(call, *queue) < asked && is_meant_as_cluster(call)) {
        too_few_replicas.add(*queue->record);
      }
    }
  }
  ReplicationView view{.without_majority = without_majority.take(),
                       .majority_lost = majority_lost.take(),
                       .too_few_replicas = too_few_replicas.take()};
  for (auto& [number, node] : lagging) {
    view.lagging_nodes.push_back({.name = std::string(call.catalog().node_name(number)),
                                  .being_drained = call.catalog().nodes().at(number)->drained,
                                  .down = node.down.take(),
                                  .behind = node.behind.take()});
  }
  return view;
}

void add_replication(RouteTable& table) {
  table.add("/api/coney/replication", {get(Need::kMonitoring, show_replication)});
}

}  // namespace coney::management
