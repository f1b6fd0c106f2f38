#pragma once
// Consumers of all nodes' fronts at the leader of a replicated queue. To the queue each is one of a
// connection that the front's node has: there is only one. Used on the queue's shard.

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

  // Fills in the consumer's key here, and a gate of its own.
  void add(NodeNumber node, SubscribeCall& call);
  bool contains(const ConsumerKey& key) const { return known_.contains(key); }
  // For who asks from outside: its key at its channel, with the number of that node.
  ConsumerKey client_of(const ConsumerKey& key) const;
  void remove(const ConsumerKey& key);
  void remove_all(NodeNumber node);
  void clear() { *this = {}; }
  // The sum of the consumers' prefetch counts; nullopt: one of them has no limit.
  std::optional<std::uint64_t> prefetch() const {
    return unlimited_ != 0 ? std::nullopt : std::optional(prefetch_);
  }
  // So much of what it was sent has reached it. True: it waits for more.
  bool credit(const ConsumerKey& key, std::uint64_t bytes);

 private:
  struct Known {
    std::shared_ptr<ConsumerGate> gate;
    ConsumerKey client;
    std::uint32_t prefetch = 0;  // 0: no limit
  };
  std::map<ConsumerKey, Known> known_;
  std::uint64_t prefetch_ = 0, unlimited_ = 0;
};

}  // namespace coney
