#include "broker/client/channel_stats.h"

#include <cassert>

#include "broker/client/client_events.h"
#include "broker/model/stats/fingerprint.h"
#include "broker/shard/shard_stats.h"

namespace coney {
namespace {

std::uint64_t fingerprint(const ChannelCounters& counters, const ChannelGauges& gauges) {
  const DeliveryCounters& deliveries = counters.deliveries;
  Fingerprint print;
  for (std::uint64_t value :
       {counters.publish, counters.confirm, counters.return_unroutable, counters.drop_unroutable,
        deliveries.deliver, deliveries.deliver_no_ack, deliveries.get, deliveries.get_no_ack,
        deliveries.get_empty, deliveries.redeliver, deliveries.ack, gauges.messages_unacknowledged,
        gauges.messages_unconfirmed, gauges.messages_uncommitted, gauges.acks_uncommitted,
        std::uint64_t{gauges.consumers}, std::uint64_t{gauges.prefetch_count},
        std::uint64_t{gauges.global_prefetch_count},
        std::uint64_t{gauges.confirm} | std::uint64_t{gauges.transactional} << 1 |
            std::uint64_t{gauges.closing} << 2}) {
    print.add(value);
  }
  return print.value();
}

}  // namespace

void ChannelStats::published_by(const std::shared_ptr<ExchangeCounters>& exchange,
                                const std::vector<QueueId>& queues) {
  const std::uint64_t messages =
      counters_.publish - std::exchange(noted_publishes_, counters_.publish);
  if (messages != 0) traffic().published(exchange->record, queues, messages);
}

void ChannelStats::published_to(QueueId queue, std::uint64_t count) {
  counters_.publish += count;
  counters_.routed += count;
  noted_publishes_ += count;
  traffic().published(client_.vhost().find_exchange("")->record, {&queue, 1}, count);
}

void ChannelStats::unroutable(const Message& message, bool returned) {
  ++(returned ? counters_.return_unroutable : counters_.drop_unroutable);
  if (!traits_of(client_.connection().identity().protocol).reports_unroutable) return;
  unroutable_.add(message.exchange(), message.routing_key(), returned);
}

// Without anybody to tell its first use is never announced.
void ChannelStats::announce(const std::shared_ptr<ExchangeCounters>& exchange) {
  if (ShardStats* stats = client_.shard().stats()) stats->exchange_used(exchange);
}

void ChannelStats::report_traffic(std::vector<StatsEvent>& events) {
  if (traffic_) events.push_back(std::exchange(traffic_, nullptr)->take(client_.id()));
}

void ChannelStats::report(std::vector<StatsEvent>& events, const ChannelGauges& gauges) {
  report_traffic(events);
  const std::uint64_t print = fingerprint(counters_, gauges);
  if (std::exchange(reported_, print) == print) return;
  tell_unroutable();
  events.push_back(ChannelUpdate{client_.id(), counters_, gauges});
}

void ChannelStats::tell_closed() {
  announce_channel("channel.closed", client_.connection(), client_.channel());
  ShardStats* stats = client_.shard().stats();
  if (!stats) return;
  tell_unroutable();
  std::vector<StatsEvent> events;
  report_traffic(events);
  for (StatsEvent& event : events) stats->tell(std::move(event));
  stats->tell(ChannelClosed{client_.id(), counters_});
}

// REQUIRES: there is somebody to tell.
void ChannelStats::tell_unroutable() {
  assert(client_.shard().stats());
  for (Unroutable& each : unroutable_.take()) {
    client_.shard().stats()->tell(UnroutableUpdate{client_.id(), std::move(each)});
  }
}

}  // namespace coney
