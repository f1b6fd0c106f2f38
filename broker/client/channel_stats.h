#pragma once
// What a channel counts, and tells ShardStats of it. Used on the connection's shard only.

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/client/client_scope.h"
#include "broker/model/message/message.h"
#include "broker/model/stats/channel_traffic.h"
#include "broker/model/stats/counters.h"
#include "broker/model/stats/stats_event.h"
#include "broker/model/stats/unroutable.h"

namespace coney {

class ChannelStats {
 public:
  explicit ChannelStats(ClientScope& client) : client_(client) {}

  // ---- messages of the client ----
  // Some were published to the exchange, and from there to so many queues.
  void published(const std::shared_ptr<ExchangeCounters>& exchange, std::size_t queues,
                 std::uint64_t count) {
    counters_.publish += count;
    counters_.routed += queues * count;
    if (exchange->publish_in == exchange->told_in) [[unlikely]]
      announce(exchange);
    exchange->publish_in += count;
    exchange->publish_out += queues * count;
  }
  // Which way those have gone that were published since the last call.
  void published_by(const std::shared_ptr<ExchangeCounters>& exchange,
                    const std::vector<QueueId>& queues);
  // Some went straight to a queue. They are shown as if they had passed the default exchange.
  void published_to(QueueId queue, std::uint64_t count);
  void confirmed(std::uint64_t messages) { counters_.confirm = messages; }  // of all
  void unroutable(const Message& message, bool returned);

  // ---- messages for the client ----
  void delivered(QueueId queue, bool no_ack, bool redelivered, std::uint64_t count) {
    counters_.deliveries.delivered(no_ack, redelivered, count);
    traffic().of(queue).delivered(no_ack, redelivered, count);
  }
  void got(QueueId queue, bool no_ack, bool redelivered) {
    counters_.deliveries.got(no_ack, redelivered);
    traffic().of(queue).got(no_ack, redelivered);
  }
  void got_nothing(QueueId queue) {
    ++counters_.deliveries.get_empty;
    ++traffic().of(queue).get_empty;
  }
  void acknowledged(QueueId queue, std::uint64_t count) {
    counters_.deliveries.ack += count;
    traffic().of(queue).ack += count;
  }

  // ---- telling ----
  // What is new since the last time.
  void report(std::vector<StatsEvent>& events, const ChannelGauges& gauges);
  // The channel is closed: the last that is told.
  void tell_closed();

 private:
  void announce(const std::shared_ptr<ExchangeCounters>& exchange);
  void report_traffic(std::vector<StatsEvent>& events);
  void tell_unroutable();
  ChannelTraffic& traffic() {
    if (!traffic_) [[unlikely]]
      traffic_ = std::make_unique<ChannelTraffic>();
    return *traffic_;
  }

  ClientScope& client_;
  ChannelCounters counters_;
  std::uint64_t reported_ = 0;               // fingerprint
  std::unique_ptr<ChannelTraffic> traffic_;  // null: none since it was told
  std::uint64_t noted_publishes_ = 0;        // of counters_.publish, in traffic_ or told
  UnroutableNotes unroutable_;
};

}  // namespace coney
