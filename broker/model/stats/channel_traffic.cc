#include "broker/model/stats/channel_traffic.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace coney {

void ChannelTraffic::published(const std::shared_ptr<const ExchangeRecord>& exchange,
                               std::span<const QueueId> queues, std::uint64_t messages) {
  if (exchange != latest_.exchange) {
    add_latest();
    latest_.exchange = exchange;
    add(exchange, {}, 0);  // The total takes its place before the queues can fill the table.
  }
  latest_.messages += messages;
  for (const QueueId queue : queues) add(exchange, queue, messages);
}

void ChannelTraffic::add_latest() {
  const PublishTraffic latest = std::exchange(latest_, {});
  if (latest.exchange) add(latest.exchange, {}, latest.messages);
}

void ChannelTraffic::add(const std::shared_ptr<const ExchangeRecord>& exchange, QueueId queue,
                         std::uint64_t messages) {
  const Way way{exchange.get(), queue};
  auto found = publishes_.find(way);
  if (found == publishes_.end()) {
    if (publishes_.size() >= kMost) return;
    found = publishes_.emplace(way, PublishTraffic{exchange, queue}).first;
  }
  found->second.messages += messages;
}

DeliveryCounters& ChannelTraffic::find(QueueId queue) {
  const bool known = deliveries_.size() < kMost || deliveries_.contains(queue);
  last_queue_ = queue;
  last_ = known ? &deliveries_[queue] : &not_noted_;
  return *last_;
}

TrafficUpdate ChannelTraffic::take(ChannelId id) {
  add_latest();
  TrafficUpdate update{id, {}, {}};
  update.publishes.reserve(publishes_.size());
  for (auto& [way, traffic] : publishes_) update.publishes.push_back(std::move(traffic));
  // The table's order depends on addresses, and a simulated run has to repeat exactly.
  std::ranges::sort(update.publishes, {}, [](const PublishTraffic& each) {
    return std::tie(each.exchange->name, each.queue);
  });
  update.deliveries.reserve(deliveries_.size());
  for (const auto& [queue, counters] : deliveries_) update.deliveries.push_back({queue, counters});
  publishes_.clear();
  deliveries_.clear();
  last_queue_ = {};
  last_ = &not_noted_;
  return update;
}

}  // namespace coney
