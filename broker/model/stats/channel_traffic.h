#pragma once
// What a channel has published and got since it was told last, by exchange and by queue: who
// publishes to a queue, and who takes from it. Pure; used on the channel's shard.
//
// Messages that go the same way one after the other are noted together, and a queue that is the
// last one's again is found without a search: what clients do in a row costs next to nothing.

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_map>

#include "broker/model/stats/stats_event.h"

namespace coney {

class ChannelTraffic {
 public:
  // Of exchanges with their queues, and of queues; what more there is until it is told is not
  // noted.
  static constexpr std::size_t kMost = 1000;

  ChannelTraffic() = default;
  ChannelTraffic(const ChannelTraffic&) = delete;
  ChannelTraffic& operator=(const ChannelTraffic&) = delete;

  // So many messages, each of which went to all of the queues.
  void published(const std::shared_ptr<const ExchangeRecord>& exchange,
                 std::span<const QueueId> queues, std::uint64_t messages);
  // To count what comes from the queue and is acknowledged. Valid until the next call.
  DeliveryCounters& of(QueueId queue) { return queue == last_queue_ ? *last_ : find(queue); }

  TrafficUpdate take(ChannelId id);

 private:
  // Of an exchange, to a queue; an invalid one stands for all that was published there.
  struct Way {
    const ExchangeRecord* exchange;
    QueueId queue;
    bool operator==(const Way&) const = default;
  };
  struct Hash {
    std::size_t operator()(QueueId queue) const {
      return (std::size_t{queue.slot} << 8 | static_cast<std::size_t>(queue.shard)) ^
             std::size_t{queue.generation} << 40;
    }
    std::size_t operator()(const Way& way) const {
      return reinterpret_cast<std::size_t>(way.exchange) * 31 + (*this)(way.queue);
    }
  };
  void add(const std::shared_ptr<const ExchangeRecord>& exchange, QueueId queue,
           std::uint64_t messages);
  void add_latest();
  DeliveryCounters& find(QueueId queue);

  boost::unordered_flat_map<Way, PublishTraffic, Hash> publishes_;
  PublishTraffic latest_;  // The total of the latest exchange, which is not in publishes_ yet.
  std::unordered_map<QueueId, DeliveryCounters, Hash> deliveries_;
  QueueId last_queue_;
  DeliveryCounters* last_ = &not_noted_;  // of last_queue_
  DeliveryCounters not_noted_;
};

}  // namespace coney
