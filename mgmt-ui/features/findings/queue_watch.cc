#include "mgmt-ui/features/findings/queue_watch.h"

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::findings {
namespace {

// A stream keeps the messages that were read, so only its consumers count.
QueueSample sample_of(const CatalogQueue& queue, const QueueStats& stats) {
  if (queue.settings->type == QueueType::kStream) return {.consumers = stats.gauges.consumers};
  QueueSample sample{.ready = stats.gauges.messages_ready,
                     .unacknowledged = stats.gauges.messages_unacknowledged,
                     .consumers = stats.gauges.consumers,
                     .delivered = stats.counts[kDeliver] + stats.counts[kDeliverNoAck],
                     .acknowledged = stats.counts[kAck],
                     .dead_letters = stats.dead_letters,
                     .oldest_ready_at = stats.gauges.oldest_ready_at,
                     .leader = stats.gauges.leader};
  for (const DeliveryReport& report : stats.gauges.delivery) {
    sample.waits_by_rule = report.holds_back;
    sample.has_full_index = report.is_full;
    for (const GroupReport& group : report.notable_groups) {
      if (group.blocked_at != 0)
        sample.blocked_groups.push_back({group.blocked_at, group.messages, group.awaits_retry});
    }
  }
  return sample;
}

// The first dead letters of a queue may be the reason why it gets a memory.
QueueSample sample_before_first(const CatalogQueue& queue, const QueueStats& stats,
                                Millisecond now) {
  constexpr Second kEarlier = 15;
  QueueSample sample = sample_of(queue, stats);
  for (std::size_t reason = 0; stats.deaths && reason != sample.dead_letters.size(); ++reason)
    sample.dead_letters.at(reason) = stats.deaths->at(now / 1000 - kEarlier, reason);
  return sample;
}

bool may_predate_start(const CatalogQueue& queue) {
  return queue.from_disk || !queue.id.valid() || node_of(queue.id.shard) != NodeNumber{};
}

}  // namespace

void QueueWatch::tick() {
  constexpr std::size_t kQueuesPerTick = 10'000;
  std::size_t queues = 0;
  for (const auto& [name, vhost] : catalog_.vhosts()) queues += vhost->queues.size();
  if (now_ != 0 && skipped_ticks_++ < queues / kQueuesPerTick) return;
  skipped_ticks_ = 0;
  now_ = services_.statistics().now();
  extra_grace_ = outages_.extra_grace();
  are_statistics_partial_ = outages_.are_statistics_partial();
  is_undecided_ = false;
  if (std::exchange(version_, catalog_.version()) != catalog_.version()) roles_.clear();
  std::erase_if(thresholds_, [this](const auto& each) { return !catalog_.find_vhost(each.first); });
  silences_.observe(services_.statistics().tables(), now_);
  Memories before = std::exchange(memories_, {});
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    VhostThresholds& thresholds = thresholds_[vhost_name];
    thresholds.refresh(*vhost);
    for (const auto& [name, queue] : vhost->queues) follow(*vhost, *queue, thresholds, before);
  }
}

void QueueWatch::follow(const Vhost& vhost, const CatalogQueue& queue, VhostThresholds& thresholds,
                        Memories& before) {
  static const QueueStats kUnused;
  if (queue.is_of_exchange()) return;
  const QueueStats* found = services_.statistics().tables().find(queue.id);
  auto known = before.extract(queue.stored_id);
  if (!is_observable(queue, found)) {
    if (known) memories_.insert(std::move(known)).position->second.pause();
    const Statistics& statistics = services_.statistics();
    if (may_predate_start(queue) &&
        (statistics.uptime() < Outages::kCrashGrace || statistics.tables().restoring()))
      is_undecided_ = true;
    return;
  }
  const QueueStats& stats = found ? *found : kUnused;
  auto threshold = thresholds.of(queue);
  const bool lacks_consumers =
      threshold && stats.gauges.consumers < threshold->min_consumers.value_or(0);
  if (stats.gauges.messages() + stats.counts[kDeadLetter] == 0 && !lacks_consumers) return;
  // A fleet has very many sessions whose clients are away, and no rule is about those.
  if (stats.gauges.consumers + stats.counts[kDeadLetter] == 0 && !threshold &&
      is_mqtt_subscription(*queue.record))
    return;
  if (known) memories_.insert(std::move(known));
  QueueMemory& memory = memories_[queue.stored_id];
  if (!memory.record) memory.last = sample_before_first(queue, stats, now_);
  memory.record = queue.record;
  memory.threshold = std::move(threshold);
  observe(vhost, queue, stats, memory);
}

void QueueWatch::observe(const Vhost& vhost, const CatalogQueue& queue, const QueueStats& stats,
                         QueueMemory& memory) {
  QueueSample sample = sample_of(queue, stats);
  if (sample.unacknowledged != 0)
    silences_.describe(services_.statistics().tables(), queue.id, sample);
  memory.observe(sample, now_, extra_grace_);
  const bool needs_role = memory.unattended.has_begun() || memory.dying.has_begun();
  if (needs_role && std::exchange(memory.role_version, version_) != version_) {
    QueueRoles& roles = roles_.try_emplace(&vhost, services_, catalog_, vhost).first->second;
    memory.role = roles.role_of(queue);
    memory.retries = roles.retries(queue);
  }
  if (!may_predate_start(queue)) return;
  const Millisecond uptime = now_ - services_.statistics().started_at();
  for (const Lasting* condition : {&memory.unattended, &memory.stuck, &memory.too_few_consumers}) {
    if (condition->is_pending() && uptime < condition->age(now_) + Outages::kCrashGrace)
      is_undecided_ = true;
  }
}

// A queue without statistics has never been used, unless they are still on their way.
bool QueueWatch::is_observable(const CatalogQueue& queue, const QueueStats* stats) const {
  if (!queue.id.valid()) return false;
  if (!stats) {
    const Statistics& statistics = services_.statistics();
    const bool is_starting =
        now_ < statistics.started_at() + 2000 || statistics.tables().restoring();
    return !are_statistics_partial_ && !(may_predate_start(queue) && is_starting);
  }
  return !stats->gauges.restoring &&
         (queue.members.empty() || stats->gauges.leader != NodeNumber{});
}

const QueueMemory* QueueWatch::find(const CatalogQueue& queue) const {
  const auto found = memories_.find(queue.stored_id);
  return found == memories_.end() ? nullptr : &found->second;
}

}  // namespace coney::management::findings
