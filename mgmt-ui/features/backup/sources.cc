#include "mgmt-ui/features/backup/sources.h"

#include <fmt/format.h>

#include "mgmt-ui/views/cluster/cluster_copies.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::backup {
namespace {

namespace json = boost::json;

class SourceSurvey {
 public:
  SourceSurvey(const Services& services, const Catalog& catalog, bool wants_all)
      : services_(services), catalog_(catalog), wants_all_(wants_all) {}

  // Returns whether there is nothing more to wait for.
  bool note(const ClusterCopies& copies) {
    bool is_settled = true;
    for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
      for (const auto& [name, queue] : vhost->queues) {
        if (!queue->members.empty()) is_settled &= note_replicas(*queue, copies);
      }
    }
    return is_settled;
  }

  Answer answer(const ClusterCopies& copies) {
    note(copies);
    json::array rows;
    for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
      for (const auto& [name, queue] : vhost->queues) {
        if (!queue->record->durable || queue->record->exclusive) continue;
        json::object row = queue->members.empty() ? home_row(queue->home)
                                                  : replicas_row(*queue, copies.of(*queue));
        row["id"] = static_cast<std::uint64_t>(queue->stored_id);
        rows.push_back(std::move(row));
      }
    }
    return json_answer(rows);
  }

 private:
  // The statistics of a leader that does not answer may be old.
  bool note_replicas(const CatalogQueue& queue, const ClusterCopies& copies) {
    const bool has_outwaited_lag =
        services_.statistics().now() - began_ > ReplicaState::kLongestLag;
    const QueueCopies replicas = copies.of(queue);
    std::set<NodeNumber>& current = current_[queue.stored_id];
    const bool is_vouched =
        copies.has_confirmed_leader(queue) && !copies.is_silent(replicas.leader);
    bool has_all = true;
    for (const QueueCopy& copy : replicas.members) {
      if (is_vouched && (copy.is_complete || (copy.is_current && has_outwaited_lag)))
        current.insert(copy.node);
      has_all &= current.contains(copy.node) || !copy.is_current;
    }
    return !current.empty() && (has_all || !wants_all_);
  }

  json::object home_row(NodeNumber home) const {
    if (home == NodeNumber{})
      return {{"current", json::array(1, json::string(services_.config().node_name))}};
    const std::string_view name = catalog_.node_name(home);
    if (services_.is_connected(home)) return {{"current", json::array(1, json::string(name))}};
    return {{"trouble", fmt::format("its node {} is down", name)}};
  }

  json::object replicas_row(const CatalogQueue& queue, const QueueCopies& replicas) {
    json::array current, stale;
    for (const QueueCopy& copy : replicas.members) {
      if (!copy.has_data || !services_.is_connected(copy.node)) continue;
      json::array& nodes = current_[queue.stored_id].contains(copy.node) ? current : stale;
      nodes.emplace(copy.node == replicas.leader ? nodes.begin() : nodes.end(),
                    catalog_.node_name(copy.node));
    }
    json::object row{{"current", current}, {"stale", stale}};
    if (current.empty())
      row["trouble"] =
          stale.empty() ? "no running node has a finished replica"
                        : "no leader vouches for a replica, so the latest messages may be missing";
    return row;
  }

  const Services& services_;
  const Catalog& catalog_;
  const bool wants_all_;
  const Millisecond began_ = services_.statistics().now();
  std::map<StoredQueueId, std::set<NodeNumber>> current_;
};

}  // namespace

void find_sources(Services& services, const Catalog& catalog, bool wants_all,
                  const Respond& respond) {
  const auto survey = std::make_shared<SourceSurvey>(services, catalog, wants_all);
  ClusterCopies::survey(
      services, catalog, std::chrono::seconds(7),
      [survey](const ClusterCopies& copies) { return survey->note(copies); },
      [survey, respond](const ClusterCopies& copies) { respond(survey->answer(copies)); });
}

}  // namespace coney::management::backup
