#include "broker/queue/front_consumers.h"

namespace coney {

void FrontConsumers::add(NodeNumber node, SubscribeCall& call) {
  call.key = key_of(node, call.key.number);
  call.options.gate = std::make_shared<ConsumerGate>(
      ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()});
  ShardId& shard = call.client.connection.shard;
  if (coney::node_of(shard) == NodeNumber{}) shard = shard_of(node, index_of(shard));
  known_[call.key] = {call.options.gate, call.client};
}

ConsumerKey FrontConsumers::client_of(const ConsumerKey& key) const {
  const auto found = known_.find(key);
  return found == known_.end() ? key : found->second.client;
}

void FrontConsumers::remove_all(NodeNumber node) {
  std::erase_if(known_, [node](const auto& each) { return node_of(each.first) == node; });
}

bool FrontConsumers::credit(const ConsumerKey& key, std::uint64_t bytes) {
  const auto found = known_.find(key);
  if (found == known_.end()) return false;
  found->second.gate->window->received(static_cast<std::int64_t>(bytes));
  return found->second.gate->window->take_starved();
}

}  // namespace coney
