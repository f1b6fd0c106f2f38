#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

void Statistics::join_cluster(NodeNumber self) {
  self_ = self;
  own_ = std::make_unique<StatsTables>(StatsTables::kHistoryBytes, StatsTables::Histories::kOfSums);
  own_->belong_to(tables_);
}

void Statistics::look_up_queues_in(const Catalog& catalog) {
  tables_.look_up_queues_in(catalog);
  if (own_) own_->look_up_queues_in(catalog);
}

void Statistics::take(std::span<const StatsEvent> events) {
  const Millisecond now = clock_();
  tables_.apply(events, now);
  if (!own_) return;
  for (const StatsEvent& event : events) {
    const auto* queue = std::get_if<QueueUpdate>(&event);
    if (queue && queue->replicated != StoredQueueId{} && queue->gauges.leader != self_) {
      own_->forget_gauges(queue->id);
    } else {
      own_->apply({&event, 1}, now);
    }
  }
}

void Statistics::tick(const Catalog& catalog) {
  const Millisecond now = clock_();
  tables_.sample(now);
  if (own_) own_->sample(now);
  if (ticks_ % kTicksPerProbe == 0) node_.record(now / 1000, probe_());
  if (++ticks_ % kTicksPerSweep != 0) return;
  tables_.sweep(catalog, now);
  if (own_) own_->sweep(catalog, now);
}

// Clocks that are adjusted a little all the time make no difference.
Millisecond Statistics::clock_was_set() const {
  const auto ahead = static_cast<std::int64_t>(wall_clock_() - clock_());
  return static_cast<Millisecond>(ahead / 1000 * 1000);
}

bool Statistics::is_restoring(QueueId id) const {
  return tables_.restoring(id.shard) && !tables_.find(id);
}

bool Statistics::is_new(QueueId id) const {
  if (is_restoring(id)) return true;
  const auto opened_at = tables_.opened_at(id);
  return opened_at && now() - *opened_at <= StatsTables::kFirstStats;
}

Millisecond Statistics::used_at(QueueId id) const {
  if (const QueueStats* stats = tables_.find(id)) return stats->changed_at;
  return tables_.opened_at(id).value_or(started_at_);
}

}  // namespace coney::management
