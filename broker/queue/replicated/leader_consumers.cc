#include "broker/queue/replicated/leader_consumers.h"

namespace coney {

void LeaderConsumers::add(NodeNumber node, SubscribeCall& call) {
  call.key = key_of(node, call.key.number);
  call.options.gate = std::make_shared<ConsumerGate>(
      ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()});
  ShardId& shard = call.client.connection.shard;
  if (coney::node_of(shard) == NodeNumber{}) shard = shard_of(node, index_of(shard));
  remove(call.key);
  const std::uint32_t prefetch = call.options.no_ack ? 0 : call.options.prefetch;
  const bool is_unlimited = prefetch == 0 && !call.options.has_link_credit;
  known_[call.key] = {call.options.gate, call.client, prefetch, is_unlimited};
  prefetch_ += prefetch;
  unlimited_ += is_unlimited ? 1 : 0;
}

void LeaderConsumers::remove(const ConsumerKey& key) {
  const auto removed = known_.extract(key);
  if (!removed) return;
  prefetch_ -= removed.mapped().prefetch;
  unlimited_ -= removed.mapped().is_unlimited ? 1 : 0;
}

ConsumerKey LeaderConsumers::client_of(const ConsumerKey& key) const {
  const auto found = known_.find(key);
  return found == known_.end() ? key : found->second.client;
}

void LeaderConsumers::remove_all(NodeNumber node) {
  for (auto next = known_.begin(); next != known_.end();) {
    const ConsumerKey key = next++->first;
    if (node_of(key) == node) remove(key);
  }
}

bool LeaderConsumers::credit(const ConsumerKey& key, std::uint64_t bytes) {
  const auto found = known_.find(key);
  if (found == known_.end()) return false;
  found->second.gate->window->received(static_cast<std::int64_t>(bytes));
  return found->second.gate->window->take_starved();
}

}  // namespace coney
