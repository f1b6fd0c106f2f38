#include "broker/cluster/reset_losses.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "broker/cluster/inquiry.h"
#include "broker/cluster/joining.h"
#include "broker/topology/change_store.h"
#include "broker/topology/queue_copies.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/groups/member_store.h"
#include "persistence/recovery/recovery.h"

namespace coney {
namespace {

// Outside a cluster, all fields are empty.
struct KnownCluster {
  NodeIdentity identity{};
  std::vector<NodeRecord> nodes{};
  std::set<NodeNumber> running{};
};

// A node refuses if it runs 0.3.0, or has forgotten this node.
std::optional<QueueLosses> ask_for_losses(const LinkSettings& place, const std::string& own_name,
                                          KnownCluster& cluster) {
  using namespace std::chrono_literals;
  Inquiry inquiry(place, {JoinRequest::Kind::kAssess, own_name, cluster.identity.member});
  for (const NodeRecord& node : cluster.nodes) {
    if (node.name != own_name) inquiry.ask({node.name});
  }
  const auto end = std::chrono::steady_clock::now() + 10s;
  while (inquiry.expects_answer() && std::chrono::steady_clock::now() < end) {
    inquiry.run(20ms);
    for (const auto& [name, answer] : inquiry.answers()) {
      if (answer.kind == JoinAnswer::Kind::kDone) return answer.losses;
      if (answer.kind == JoinAnswer::Kind::kRefused)
        cluster.running.insert(std::ranges::find(cluster.nodes, name, &NodeRecord::name)->number);
    }
  }
  return std::nullopt;
}

// The log of an unfinished copy names no members, so the wanted nodes stand in for them.
QueueCopies copies_by_log(const KnownCluster& cluster, const Members& logged,
                          const std::vector<MemberId>& wanted) {
  QueueCopies copies;
  const auto add = [&](NodeNumber node) {
    copies.members.push_back({.node = node,
                              .votes = true,
                              .has_data = node != NodeNumber{},
                              .is_current = cluster.running.contains(node)});
  };
  for (const Member& member : logged) {
    const bool exists = std::ranges::count(cluster.nodes, member.id, &NodeRecord::member) != 0;
    const bool is_own = node_of(member.id) == node_of(cluster.identity.member);
    if (member.votes) add(exists || is_own ? node_of(member.id) : NodeNumber{});
  }
  if (!copies.members.empty()) return copies;
  for (const MemberId member : wanted) add(node_of(member));
  return copies;
}

std::variant<QueueLosses, std::string> losses_by_files(const DataDirectoryPaths& data,
                                                       const KnownCluster& cluster) {
  if (!std::filesystem::exists(data.definitions_path())) return QueueLosses{};
  const auto stored = DefinitionStore::read(data.definitions_path());
  if (!stored) return stored.error().message;
  std::map<StoredQueueId, Members> logged;
  const bool is_alone = cluster.nodes.size() < 2;
  if (!is_alone) {
    const KnownQueues known{stored->queue_ids, stored->next_queue_id, cluster.identity.since};
    const auto recovery = recover(real_file_system(), data, known, nullptr, false);
    if (!recovery) return recovery.error().message;
    for (const auto& [queue, group] : recovery->groups) logged[queue] = group.newest_members();
  }
  const NodeNumber self = node_of(cluster.identity.member);
  QueueLosses losses;
  for (std::size_t at = 0; at != stored->definitions.queues.size(); ++at) {
    const QueueRecord& queue = stored->definitions.queues[at];
    if (queue.exclusive || !queue.durable) continue;
    const QueueHome& home = stored->queue_homes[at];
    QueuePut placed;
    read_members(home, placed);
    const bool is_only_here =
        placed.members.empty() && (home.node == self || home.node == NodeNumber{});
    const auto loss = is_alone || is_only_here
                          ? QueueLoss::Kind::kLastCopy
                          : copies_by_log(cluster, logged[stored->queue_ids[at]], placed.members)
                                .loss_without(self);
    if (loss) losses.push_back({queue.vhost, queue.name, *loss});
  }
  return losses;
}

}  // namespace

std::variant<QueueLosses, std::string> losses_of_reset(const Config& config,
                                                       const DataDirectoryPaths& data) {
  KnownCluster cluster;
  if (std::filesystem::exists(data.cluster_path())) {
    const auto store = MemberStore::open(data.cluster_path());
    if (!store) return store.error().message;
    cluster = {(*store)->identity(), (*store)->nodes()};
    const auto place = place_of(config);
    auto losses = place ? ask_for_losses(*place, config.node_name, cluster) : std::nullopt;
    if (losses) return std::move(*losses);
  }
  return losses_by_files(data, cluster);
}

std::variant<QueueLosses, std::string> losses_of_join(const DataDirectoryPaths& data) {
  if (std::filesystem::exists(data.cluster_path())) {
    const auto store = MemberStore::open(data.cluster_path());
    if (!store) return store.error().message;
    if ((*store)->nodes().size() > 1) return QueueLosses{};
  }
  return losses_by_files(data, {});
}

}  // namespace coney
