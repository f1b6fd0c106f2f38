#pragma once
// Who publishes to which exchange and which queue, and who takes from which queue: what channels
// tell of themselves, added up. What is gone takes its rows along. Used by the management's thread.

#include <functional>
#include <string>

#include "broker/model/stats/stats_event.h"
#include "broker/topology/catalog.h"
#include "mgmt-ui/views/stats/pair_table.h"

namespace coney::management {

struct ExchangeName {
  std::string vhost;
  std::string name;
  friend auto operator<=>(const ExchangeName&, const ExchangeName&) = default;
};

class TrafficTables {
 public:
  static constexpr std::size_t kMostPairs = 100'000;  // of each kind
  static constexpr std::size_t kHistoryBytes = std::size_t{32} << 20;

  using ByExchangeAndQueue = PairTable<ExchangeName, QueueId>;
  using ByChannelAndExchange = PairTable<ChannelId, ExchangeName>;
  using ByChannelAndQueue = PairTable<ChannelId, QueueId>;

  void take(const TrafficUpdate& update, Second now);
  void forget(ChannelId channel);
  void forget(QueueId queue);
  // Once a minute or so: forgets what is gone, a queue of which a shard has told too late as well,
  // and long histories of what is idle.
  void sweep(const Catalog& catalog, const std::function<bool(QueueId)>& exists, Second now);
  void forget_histories();

  // What exchanges have brought to queues; outlasts the channels that published it.
  const ByExchangeAndQueue& routed() const { return routed_; }
  const ByChannelAndExchange& published() const { return published_; }
  // What channels have published that came to a queue, and what they got from it.
  const ByChannelAndQueue& used() const { return used_; }

 private:
  HistoryBudget budget_{kHistoryBytes};
  ByExchangeAndQueue routed_{kMostPairs, budget_};
  ByChannelAndExchange published_{kMostPairs, budget_};
  ByChannelAndQueue used_{kMostPairs, budget_};
};

}  // namespace coney::management
