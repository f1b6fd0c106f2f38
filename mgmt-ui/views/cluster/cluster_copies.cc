#include "mgmt-ui/views/cluster/cluster_copies.h"

#include <algorithm>

#include "mgmt-ui/views/cluster/node_call.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

bool is_wanted_on(const CatalogQueue& queue, NodeNumber node) {
  return std::ranges::any_of(queue.members, [node](MemberId id) { return node_of(id) == node; });
}

// ---- asking the nodes ----

void ClusterCopies::survey(Services& services, const Catalog& catalog,
                           std::chrono::milliseconds patience, const Test& is_settled,
                           const Then& then) {
  static constexpr std::chrono::milliseconds kBetweenRounds{100};
  const Millisecond began = services.statistics().now();
  const Then judge = [=, &services, &catalog](const ClusterCopies& copies) {
    const std::chrono::milliseconds spent(services.statistics().now() - began);
    if (spent >= patience || is_settled(copies)) return then(copies);
    services.run_after(kBetweenRounds, [=, &services, &catalog] {
      survey(services, catalog, patience - spent - kBetweenRounds, is_settled, then);
    });
  };
  services.refresh_statistics([&services, &catalog, judge] {
    ClusterCopies(services, catalog).ask_nodes(services, judge);
  });
}

// A node that gives no answer is judged by the leaders' reports alone, and cannot vouch for this
// node's replicas.
void ClusterCopies::ask_nodes(Services& services, const Then& then) const {
  if (catalog_.nodes().empty()) return then(*this);
  const NodeRequest request{
      {.path = {"api", "coney", "storage", "health"}, .query = {{"replicas", "true"}}},
      "",
      {"monitoring"}};
  const auto copies = std::make_shared<ClusterCopies>(*this);
  const NodeCall nodes(services, catalog_);
  nodes.gather(nodes.all(), request, [copies, then](const AnswersByNode& answers) {
    for (const auto& [from, answer] : answers)
      answer ? copies->take_report(from, *answer) : void(copies->silent_.insert(from));
    then(*copies);
  });
}

json::object ClusterCopies::own_report() const {
  const auto is_own = [this](MemberId id) {
    return catalog_.node_name(node_of(id)) == services_.config().node_name;
  };
  json::array unfinished;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (std::ranges::none_of(queue->members, is_own)) continue;
      const QueueStats* stats = services_.statistics().tables().find(queue->id);
      if (!stats || !stats->gauges.votes_here)
        unfinished.emplace_back(static_cast<std::uint64_t>(queue->stored_id));
    }
  }
  return {{"disk_alarm", services_.alarms().disk},
          {"unfinished_replicas", std::move(unfinished)},
          {"lagging_followers", lagging_followers()},
          {"leaders", known_leaders()}};
}

// Each element has a replicated queue and its leader's node.
json::array ClusterCopies::known_leaders() const {
  json::array leaders;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const QueueStats* stats = services_.statistics().tables().find(queue->id);
      if (!stats || queue->members.empty()) continue;
      leaders.emplace_back(json::array{static_cast<std::uint64_t>(queue->stored_id),
                                       static_cast<std::uint64_t>(stats->gauges.leader)});
    }
  }
  return leaders;
}

// Each element has a queue that this node leads, a follower's node, and that follower's progress.
json::array ClusterCopies::lagging_followers() const {
  json::array lagging;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const QueueStats* stats = services_.statistics().tables().find(queue->id);
      if (!stats || catalog_.node_name(stats->gauges.leader) != services_.config().node_name)
        continue;
      for (const ReplicaState& replica : stats->gauges.replicas) {
        if (replica.progress == ReplicaState::Progress::kComplete) continue;
        lagging.emplace_back(json::array{static_cast<std::uint64_t>(queue->stored_id),
                                         static_cast<std::uint64_t>(node_of(replica.id)),
                                         static_cast<std::uint64_t>(replica.progress)});
      }
    }
  }
  return lagging;
}

// A node of 0.3.0 reports only its log.
void ClusterCopies::take_report(NodeNumber node, const Answer& answer) {
  boost::system::error_code ignored;
  const json::value rows = json::parse(answer.body, ignored);
  const auto field = [&](std::string_view pointer) {
    const json::value* found = rows.find_pointer(pointer, ignored);
    return found ? *found : json::value();
  };
  if (field("/0/log/failing") == json::value(true)) failing_.insert(node);
  if (field("/0/disk_alarm") == json::value(true)) alarmed_.insert(node);
  const json::value lagging = field("/0/lagging_followers");
  if (const json::array* followers = lagging.if_array()) {
    for (const json::value& follower : *followers) {
      const auto number = [&](std::string_view pointer) {
        const json::value* found = follower.find_pointer(pointer, ignored);
        return found ? found->to_number<std::uint64_t>(ignored) : 0;
      };
      lagging_[{static_cast<NodeNumber>(number("/1")), StoredQueueId{number("/0")}}] =
          static_cast<ReplicaState::Progress>(number("/2"));
    }
  }
  using Pairs = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
  if (const auto leaders = json::try_value_to<Pairs>(field("/0/leaders"))) {
    auto& named = leaders_[node];
    for (const auto& [queue, leader] : *leaders)
      named[StoredQueueId{queue}] = static_cast<NodeNumber>(leader);
  }
  const json::value unfinished = field("/0/unfinished_replicas");
  if (!unfinished.is_array()) return;
  for (const json::value& id : unfinished.get_array())
    unfinished_.emplace(node, StoredQueueId{id.to_number<std::uint64_t>(ignored)});
}

// ---- one queue ----

bool ClusterCopies::runs(NodeNumber node) const {
  return catalog_.nodes().contains(node) && services_.is_connected(node);
}

bool ClusterCopies::can_write(NodeNumber node) const {
  return !failing_.contains(node) && !alarmed_.contains(node);
}

bool ClusterCopies::names_leader(NodeNumber node, StoredQueueId queue, NodeNumber leader) const {
  const auto named = leaders_.find(node);
  if (named == leaders_.end()) return runs(node) && !is_silent(node);
  const auto found = named->second.find(queue);
  return found != named->second.end() && found->second == leader;
}

bool ClusterCopies::has_confirmed_leader(const CatalogQueue& queue) const {
  const QueueCopies copies = of(queue);
  const auto confirms = [&](const QueueCopy& copy) {
    return copy.votes && names_leader(copy.node, queue.stored_id, copies.leader);
  };
  return copies.leader != NodeNumber{} &&
         2 * std::ranges::count_if(copies.members, confirms) >
             std::ranges::count_if(copies.members, &QueueCopy::votes);
}

QueueCopy ClusterCopies::copy_at(const CatalogQueue& queue, NodeNumber node, bool votes) const {
  if (!catalog_.nodes().contains(node)) return {.votes = votes};
  const bool has_data = votes && !unfinished_.contains({node, queue.stored_id});
  return {.node = node,
          .votes = votes,
          .has_data = has_data,
          .is_current = has_data && runs(node),
          .can_write = can_write(node)};
}

ReplicaState::Progress ClusterCopies::progress_of(const CatalogQueue& queue, NodeNumber leader,
                                                  const ReplicaState& replica) const {
  const NodeNumber node = node_of(replica.id);
  const bool is_own = catalog_.node_name(node) == services_.config().node_name;
  if (is_own && silent_.contains(leader)) return ReplicaState::Progress::kBehind;
  const auto answered = lagging_.find({node, queue.stored_id});
  return answered == lagging_.end() ? replica.progress
                                    : std::min(replica.progress, answered->second);
}

QueueCopies ClusterCopies::of(const CatalogQueue& queue) const {
  using enum ReplicaState::Progress;
  if (queue.members.empty()) return {queue.home, {copy_at(queue, queue.home, true)}};
  const QueueStats* stats = services_.statistics().tables().find(queue.id);
  const QueueGauges unknown;
  const QueueGauges& gauges = stats ? stats->gauges : unknown;
  const bool has_leader = runs(gauges.leader);
  QueueCopies copies{has_leader ? gauges.leader : NodeNumber{}};
  for (const ReplicaState& replica : gauges.replicas) {
    const auto node = catalog_.nodes().find(node_of(replica.id));
    const bool exists = node != catalog_.nodes().end() && node->second->member == replica.id;
    QueueCopy copy = copy_at(queue, exists ? node->first : NodeNumber{}, replica.votes);
    const ReplicaState::Progress progress = progress_of(queue, copies.leader, replica);
    copy.is_current = copy.is_current && progress != kBehind;
    copy.is_complete = copy.is_current && has_leader && progress == kComplete;
    // The last leader may have promoted the member after its report.
    if (!has_leader && !runs(copy.node)) copy.votes = true;
    copies.members.push_back(copy);
  }
  if (!has_leader || gauges.replicas.empty()) add_presumed_voters(queue, gauges.behind, copies);
  return copies;
}

// There is no leader that reports its members, so every node that may vote is taken for a voter.
void ClusterCopies::add_presumed_voters(const CatalogQueue& queue, NodeNumber behind,
                                        QueueCopies& copies) const {
  const auto add = [&](NodeNumber node) {
    if (copies.has_member(node)) return;
    QueueCopy& copy = copies.members.emplace_back(copy_at(queue, node, true));
    copy.is_current = copy.is_current && node != behind;
  };
  const bool has_leader = copies.leader != NodeNumber{};
  // A leader removes forgotten nodes, and a leader's report lists those that still vote.
  const bool counts_forgotten = !has_leader && copies.members.empty();
  for (const MemberId member : queue.members) {
    if (counts_forgotten || catalog_.nodes().contains(node_of(member))) add(node_of(member));
  }
  if (has_leader) add(copies.leader);
  if (std::ranges::any_of(copies.members, &QueueCopy::has_data)) return;
  // The messages are on a node that was about to give up its replica.
  for (const auto& [number, node] : catalog_.nodes()) {
    if (!runs(number)) add(number);
  }
}

bool ClusterCopies::needs_node(const CatalogQueue& queue, NodeNumber node) const {
  if (queue.members.empty()) return false;
  const QueueCopies copies = of(queue);
  const auto is_heir = [node](const QueueCopy& copy) { return copy.node != node && copy.counts(); };
  // One node of a pair hands its votes to the other when it stops.
  if (catalog_.nodes().size() == 2 && std::ranges::any_of(copies.members, is_heir)) return false;
  return copies.loss_without(node).has_value();
}

// ---- giving up a node ----

namespace {

// The queue has changed its members, none of them shows a copy, and no leader has been heard of.
bool may_be_anywhere(const CatalogQueue& queue, const QueueStats* stats,
                     const QueueCopies& copies) {
  const bool is_reported =
      stats && (stats->gauges.leader != NodeNumber{} || !stats->gauges.replicas.empty());
  return !queue.members.empty() && queue.bootstrap_count == 0 && !is_reported &&
         std::ranges::none_of(copies.members, &QueueCopy::is_current);
}

}  // namespace

QueueLosses ClusterCopies::losses_without(NodeNumber node) const {
  const auto remains = [&](NodeNumber each) {
    return each != node && catalog_.nodes().contains(each);
  };
  const auto is_remaining = [&](MemberId id) { return remains(node_of(id)); };
  QueueLosses losses;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->record->exclusive || !queue->record->durable) continue;
      // RemoveNode may delete such a queue, unless it was last led by a remaining node.
      const QueueStats* stats = services_.statistics().tables().find(queue->id);
      const bool is_deleted = !queue->members.empty() &&
                              std::ranges::none_of(queue->members, is_remaining) &&
                              !(stats && remains(stats->gauges.leader));
      const QueueCopies copies = of(*queue);
      const auto loss = is_deleted || may_be_anywhere(*queue, stats, copies)
                            ? QueueLoss::Kind::kLastCopy
                            : copies.loss_without(node);
      if (loss) losses.push_back({queue->record->vhost, queue->record->name, *loss});
    }
  }
  return losses;
}

// The node may have stopped just now, so that its queues are still electing their leaders.
void ClusterCopies::survey_losses(Services& services, const Catalog& catalog, NodeNumber node,
                                  const std::function<void(QueueLosses)>& then) {
  const auto keeps_majorities = [node](const ClusterCopies& copies) {
    return std::ranges::count(copies.losses_without(node), QueueLoss::Kind::kMajority,
                              &QueueLoss::kind) == 0;
  };
  survey(services, catalog, std::chrono::seconds(1), keeps_majorities,
         [node, then](const ClusterCopies& copies) { then(copies.losses_without(node)); });
}

}  // namespace coney::management
