#pragma once
// Which replicas really have a queue's messages and can write. This combines what each leader
// reports of its members with what each node says of its own disk and copies. Used by the
// management's thread.

#include <boost/json.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <set>

#include "broker/model/stats/replica_state.h"
#include "broker/topology/catalog.h"
#include "broker/topology/queue_copies.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

class ClusterCopies {
 public:
  // Judges by the leaders' latest statistics alone. Both arguments outlive the object.
  ClusterCopies(const Services& services, const Catalog& catalog)
      : services_(services), catalog_(catalog) {}

  using Test = std::function<bool(const ClusterCopies&)>;
  using Then = std::function<void(const ClusterCopies&)>;
  // Refreshes the statistics and asks all nodes. Repeats that until `is_settled` holds or the
  // patience is used up, because the members of a group need a moment after each change.
  static void survey(Services& services, const Catalog& catalog, std::chrono::milliseconds patience,
                     const Test& is_settled, const Then& then);
  // Reports the queues that would suffer if the node were given up.
  static void survey_losses(Services& services, const Catalog& catalog, NodeNumber node,
                            const std::function<void(QueueLosses)>& then);
  // The fields that this node adds to its row of /api/coney/storage/health for a survey.
  boost::json::object own_report() const;

  QueueCopies of(const CatalogQueue& queue) const;
  // The replicated queue would have no majority after an orderly stop of the node.
  bool needs_node(const CatalogQueue& queue, NodeNumber node) const;
  // A node with a disk alarm, or with a log that fails, cannot write.
  bool can_write(NodeNumber node) const;
  bool has_failing_log(NodeNumber node) const { return failing_.contains(node); }
  // The node has not answered the survey.
  bool is_silent(NodeNumber node) const { return silent_.contains(node); }
  // A majority of the voters have named the queue's leader in this survey. A leader that was paused
  // or cut off may not know of its successor, and then takes its own replica for complete.
  bool has_confirmed_leader(const CatalogQueue& queue) const;

 private:
  void ask_nodes(Services& services, const Then& then) const;
  void take_report(NodeNumber node, const Answer& answer);
  boost::json::array lagging_followers() const;
  boost::json::array known_leaders() const;
  bool names_leader(NodeNumber node, StoredQueueId queue, NodeNumber leader) const;
  ReplicaState::Progress progress_of(const CatalogQueue& queue, NodeNumber leader,
                                     const ReplicaState& replica) const;
  bool runs(NodeNumber node) const;
  QueueCopy copy_at(const CatalogQueue& queue, NodeNumber node, bool votes) const;
  void add_presumed_voters(const CatalogQueue& queue, NodeNumber behind, QueueCopies& copies) const;
  QueueLosses losses_without(NodeNumber node) const;

  const Services& services_;
  const Catalog& catalog_;
  std::set<NodeNumber> failing_, alarmed_, silent_;
  // As the leaders have answered. On a slow link their statistics can be many seconds older.
  std::map<std::pair<NodeNumber, StoredQueueId>, ReplicaState::Progress> lagging_;
  std::set<std::pair<NodeNumber, StoredQueueId>> unfinished_;
  // The leaders that each node knows. A node of 0.4.0 names none, and has no entry.
  std::map<NodeNumber, std::map<StoredQueueId, NodeNumber>> leaders_;
};

// The catalog asks for a replica of the queue on this node.
bool is_wanted_on(const CatalogQueue& queue, NodeNumber node);

}  // namespace coney::management
