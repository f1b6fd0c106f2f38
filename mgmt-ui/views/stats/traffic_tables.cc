#include "mgmt-ui/views/stats/traffic_tables.h"

namespace coney::management {

void TrafficTables::take(const TrafficUpdate& update, Second now) {
  for (const PublishTraffic& traffic : update.publishes) {
    MessageCounts counts{};
    counts[kPublish] = traffic.messages;
    const ExchangeName exchange{traffic.exchange->vhost, traffic.exchange->name};
    if (!traffic.queue.valid()) {
      published_.add(update.id, exchange, counts, now);
    } else {
      routed_.add(exchange, traffic.queue, counts, now);
      used_.add(update.id, traffic.queue, counts, now);
    }
  }
  for (const DeliveryTraffic& traffic : update.deliveries) {
    used_.add(update.id, traffic.queue, message_counts({.deliveries = traffic.counters}), now);
  }
}

void TrafficTables::forget(ChannelId channel) {
  published_.forget_left(channel);
  used_.forget_left(channel);
}

void TrafficTables::forget(QueueId queue) {
  routed_.forget_right(queue);
  used_.forget_right(queue);
}

void TrafficTables::sweep(const Catalog& catalog, const std::function<bool(QueueId)>& exists,
                          Second now) {
  const auto is_there = [&catalog](const ExchangeName& exchange) {
    const Vhost* vhost = catalog.find_vhost(exchange.vhost);
    return vhost && vhost->find_exchange(exchange.name);
  };
  routed_.keep([&](const auto& row) { return is_there(row.left) && exists(row.right); });
  published_.keep([&](const auto& row) { return is_there(row.right); });
  used_.keep([&](const auto& row) { return exists(row.right); });
  const auto trim = [now](History& history) { history.trim(now); };
  routed_.for_each_history(trim);
  published_.for_each_history(trim);
  used_.for_each_history(trim);
}

void TrafficTables::forget_histories() {
  const auto forget = [](History& history) { history.forget_past(); };
  routed_.for_each_history(forget);
  published_.for_each_history(forget);
  used_.for_each_history(forget);
}

}  // namespace coney::management
