#pragma once
// Takes a sample of everything that this node knows of the cluster. Used by the management's
// thread.

#include "broker/topology/catalog.h"
#include "mgmt-ui/features/history/series.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

// The latest values of the nodes that run and have reported all their queues, by name.
using NodeValues = std::map<std::string, history::Values, std::less<>>;

struct ClusterSample {
  struct OfQueue {
    std::shared_ptr<const QueueRecord> record;
    std::optional<history::Values> values;
    bool only_adds = false;  // It counts for its vhost, and has no series. A deleted queue is such.
  };
  history::Period period;
  std::vector<OfQueue> queues{};
  std::map<std::string, std::optional<history::Values>> nodes{};

  // Adds the sums of the vhosts and of the cluster. Any thread may call this.
  history::Frame to_frame() const;
};

history::Values node_values(const NodeSample& sample);
// The seconds between two samples, which are rarer if they are expensive.
history::Time sampling_interval(const Catalog& catalog);
// `flows` are those of the period. REQUIRES: the period is not empty.
ClusterSample sample_cluster(const Catalog& catalog, const Statistics& statistics, QueueFlows flows,
                             const NodeValues& nodes, history::Period period);

}  // namespace coney::management
