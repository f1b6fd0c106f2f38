#pragma once
// What queues have done since somebody last took this from the StatsTables. Unlike their counters,
// it does not jump when a link returns or another node leads. Pure.

#include <algorithm>
#include <map>

#include "broker/model/stats/stats_event.h"
#include "mgmt-ui/views/stats/counts.h"

namespace coney::management {

struct QueueFlow {
  std::shared_ptr<const QueueRecord> record;
  QueueCounts counts{};  // Only the counters have a meaning.

  void add(const QueueCounts& before, const QueueCounts& now) {
    for (std::size_t n = 0; n != counts.size(); ++n)
      counts[n] += now[n] - std::min(now[n], before[n]);
  }
};
using QueueFlows = std::map<QueueId, QueueFlow>;

struct NewLeader {
  std::shared_ptr<const QueueRecord> record;
  NodeNumber node{};
};

}  // namespace coney::management
