#include "mgmt-ui/features/findings/consumer_silences.h"

#include "mgmt-ui/features/findings/frameworks.h"

namespace coney::management::findings {
namespace {

bool holds_only_scheduled_tasks(const ChannelStats& channel) {
  const ChannelGauges& gauges = channel.gauges;
  return may_hold_scheduled_tasks(*channel.connection->facts) &&
         gauges.messages_unacknowledged <
             std::max(gauges.prefetch_count, gauges.global_prefetch_count);
}

}  // namespace

// The messages of a channel with several consumers cannot be attributed to a queue.
void ConsumerSilences::observe(const StatsTables& tables, Millisecond now) {
  now_ = now;
  const auto before = std::exchange(channels_, {});
  tables.for_each_channel([&](const ChannelStats& channel) {
    const std::uint64_t held = channel.gauges.messages_unacknowledged;
    if (held <= 1 || channel.gauges.consumers != 1 || holds_only_scheduled_tasks(channel)) return;
    const std::uint64_t settled = channel.counts[kDeliver] + channel.counts[kGet] - held;
    const auto known = before.find(channel.id);
    const bool is_silent = known != before.end() && known->second.settled == settled;
    channels_[channel.id] = {settled, is_silent ? known->second.since : now};
  });
}

void ConsumerSilences::describe(const StatsTables& tables, QueueId queue,
                                QueueSample& sample) const {
  bool has_other_holder = false;
  for (const ConsumerStats& consumer : tables.consumers_of(queue)) {
    const ChannelStats* channel =
        tables.find(ChannelId{consumer.key.connection, consumer.key.channel});
    if (!channel || channel->gauges.messages_unacknowledged == 0) continue;
    if (may_hold_scheduled_tasks(*consumer.connection->facts))
      sample.has_scheduling_consumer = true;
    if (!holds_only_scheduled_tasks(*channel)) has_other_holder = true;
    const auto silence = channels_.find(channel->id);
    if (silence == channels_.end() || now_ - silence->second.since <= sample.silent_for) continue;
    sample.silent_for = now_ - silence->second.since;
  }
  sample.all_are_scheduled = sample.has_scheduling_consumer && !has_other_holder;
}

}  // namespace coney::management::findings
