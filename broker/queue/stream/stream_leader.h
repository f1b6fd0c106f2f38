#pragma once
// Serves the proxies of all nodes while this replica leads a stream. Used on the stream's shard.

#include <cstdint>

#include "broker/queue/replicated/leader_consumers.h"
#include "broker/replication/proxied_group.h"

namespace coney {

class StreamQueue;

class StreamLeader final : public LeaderQueue {
 public:
  // The stream outlives this object.
  explicit StreamLeader(StreamQueue& stream) : stream_(stream) {}

  Judgement judge(const PublishRequest& publish) override;
  void taken(QueuePosition position) override;
  bool is_idle() override;
  void attach(const ProxyId& proxy, const AttachRequest& request) override;
  void detach(const ProxyId& proxy) override;
  void settle(const ProxyId&, const SettleRequest&) override {}
  bool needs_lease(const CallRequest& request) override;
  void call(const ProxyId& proxy, const CallRequest& request) override;
  void credit(const ProxyId& proxy, const CreditRequest& request) override;

  // Sends a delivery to the consumer's proxy.
  void deliver(const ConsumerKey& key, const ConsumerOptions& consumer, QueuePosition offset,
               const MessageRef& message);
  ConsumerKey client_of(const ConsumerKey& key) const { return consumers_.client_of(key); }
  // Ends all subscriptions, and forgets what only a leader knows.
  void resign();

 private:
  StreamQueue& stream_;
  LeaderConsumers consumers_;
  std::uint64_t last_time_ = 0;  // The time that the last judged message got.
};

}  // namespace coney
