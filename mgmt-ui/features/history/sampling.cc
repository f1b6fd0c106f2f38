#include "mgmt-ui/features/history/sampling.h"

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "persistence/history/history_store.h"

namespace coney::management {
namespace {

history::Values rates_of(const QueueCounts& flow, history::Period period) {
  const auto rate = [period](std::uint64_t count) {
    return count * history::kRateScale / static_cast<std::uint64_t>(period.length());
  };
  history::Values values{};
  values[history::kPublishRate] = rate(flow[kPublish]);
  values[history::kDeliverRate] =
      rate(flow[kDeliver] + flow[kDeliverNoAck] + flow[kGet] + flow[kGetNoAck]);
  values[history::kAckRate] = rate(flow[kAck]);
  values[history::kRedeliverRate] = rate(flow[kRedeliver]);
  values[history::kDeadLetterRate] = rate(flow[kDeadLetter]);
  return values;
}

// `now` is in the seconds of Statistics::now(). An age of 0 stands for an unknown one.
void add_gauges(history::Values& values, const QueueGauges& gauges, Second now) {
  values[history::kReady] = gauges.messages_ready;
  values[history::kUnacknowledged] = gauges.messages_unacknowledged;
  values[history::kConsumers] = gauges.consumers;
  if (gauges.oldest_ready_at != 0)
    values[history::kOldestAge] = now - std::min(now - 1, gauges.oldest_ready_at / 1000);
}

// A queue without statistics is unused, but only if its node has reported all that it has.
bool is_counted(const CatalogQueue& queue, const Catalog& catalog, const Statistics& statistics,
                const NodeValues& nodes) {
  if (!queue.id.valid()) return false;
  const QueueStats* stats = statistics.tables().find(queue.id);
  if (!queue.members.empty() && (!stats || stats->gauges.leader == NodeNumber{})) return false;
  if (stats) return !stats->gauges.restoring;
  const bool is_local = node_of(queue.id.shard) == NodeNumber{};
  return is_local ? !statistics.is_restoring(queue.id)
                  : nodes.contains(catalog.node_name(queue.home));
}

void add_to_total(history::Values& total, const history::Values& part) {
  for (std::size_t n = 0; n != total.size(); ++n) {
    total[n] = n == history::kOldestAge ? std::max(total[n], part[n]) : total[n] + part[n];
  }
}

}  // namespace

history::Values node_values(const NodeSample& sample) {
  history::Values values{};
  values[history::kMemoryUsed] = sample.resources.memory_used;
  values[history::kMemoryLimit] = sample.resources.memory_limit;
  values[history::kDiskFree] = sample.resources.disk_free;
  values[history::kDiskLimit] = sample.resources.disk_free_limit;
  values[history::kMemoryAlarm] = sample.resources.memory_alarm;
  values[history::kDiskAlarm] = sample.resources.disk_alarm;
  values[history::kConnections] = sample.sockets_used;
  return values;
}

history::Time sampling_interval(const Catalog& catalog) {
  constexpr std::size_t kManyQueues = 5000;
  std::size_t queues = 0;
  for (const auto& [name, vhost] : catalog.vhosts()) queues += vhost->queues.size();
  return history::kTiers[queues > kManyQueues ? 1 : 0].step;
}

ClusterSample sample_cluster(const Catalog& catalog, const Statistics& statistics, QueueFlows flows,
                             const NodeValues& nodes, history::Period period) {
  ClusterSample sample{period};
  const Second now = statistics.now() / 1000;
  for (const auto& [vhost_name, vhost] : catalog.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (is_hidden(*queue->record)) continue;
      // There may be very many of these, and each ends with its connection.
      const bool only_adds = queue->record->exclusive && is_mqtt_subscription(*queue->record);
      if (!is_counted(*queue, catalog, statistics, nodes)) {
        sample.queues.push_back({queue->record, std::nullopt, only_adds});
      } else if (const QueueStats* stats = statistics.tables().find(queue->id)) {
        const auto flow = flows.extract(queue->id);
        history::Values values = flow ? rates_of(flow.mapped().counts, period) : history::Values{};
        add_gauges(values, stats->gauges, now);
        if (values != history::Values{})
          sample.queues.push_back({queue->record, values, only_adds});
      }
    }
  }
  for (const auto& [id, flow] : flows)
    sample.queues.push_back({flow.record, rates_of(flow.counts, period), true});
  sample.nodes.insert(nodes.begin(), nodes.end());
  for (const auto& [number, node] : catalog.nodes()) sample.nodes.try_emplace(node->name);
  return sample;
}

history::Frame ClusterSample::to_frame() const {
  history::Frame frame{period};
  history::Values unavailable{}, cluster{};
  unavailable[history::kUnavailableQueues] = 1;
  std::map<std::string_view, history::Values> vhosts;
  for (const auto& [record, values, only_adds] : queues) {
    add_to_total(vhosts[record->vhost], values.value_or(unavailable));
    if (!only_adds)
      frame.samples.emplace_back(series_id(SeriesKind::kQueue, record->vhost, record->name),
                                 values);
  }
  for (const auto& [name, values] : vhosts) {
    add_to_total(cluster, values);
    frame.samples.emplace_back(series_id(SeriesKind::kVhost, name), values);
  }
  frame.samples.emplace_back(series_id(SeriesKind::kCluster), cluster);
  for (const auto& [name, values] : nodes)
    frame.samples.emplace_back(series_id(SeriesKind::kNode, {}, name), values);
  return frame;
}

}  // namespace coney::management
