#pragma once
// The consumers of all nodes' proxies, at the leader of a replicated queue. To the queue, all
// consumers of a node belong to a single connection of that node. Used on the queue's shard.

#include <map>
#include <memory>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/interfaces/queue_call.h"
#include "broker/replication/proxy_messages.h"

namespace coney {

class LeaderConsumers {
 public:
  static ConsumerKey key_of(NodeNumber node, ProxyConsumer consumer) {
    return {ConnectionId{shard_of(node, 0), 0, 1}, 0, consumer};
  }
  static NodeNumber node_of(const ConsumerKey& key) { return coney::node_of(key.connection.shard); }

  // Fills in the consumer's key at the leader, and gives the consumer a gate of its own.
  void add(NodeNumber node, SubscribeCall& call);
  bool contains(const ConsumerKey& key) const { return known_.contains(key); }
  // The key by which the consumer's channel knows it, including the number of the channel's node.
  ConsumerKey client_of(const ConsumerKey& key) const;
  void remove(const ConsumerKey& key);
  void remove_all(NodeNumber node);
  void clear() { *this = {}; }
  // The sum of the consumers' prefetch counts, or nullopt if any consumer has no limit.
  // Consumers with link credit do not count.
  std::optional<std::uint64_t> prefetch() const {
    return unlimited_ != 0 ? std::nullopt : std::optional(prefetch_);
  }
  // The consumer has received `bytes` of deliveries. Returns true if it waits for more.
  bool credit(const ConsumerKey& key, std::uint64_t bytes);

 private:
  struct Known {
    std::shared_ptr<ConsumerGate> gate;
    ConsumerKey client;
    std::uint32_t prefetch = 0;
    bool is_unlimited = false;
  };
  std::map<ConsumerKey, Known> known_;
  std::uint64_t prefetch_ = 0, unlimited_ = 0;
};

}  // namespace coney
