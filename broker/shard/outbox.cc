#include "broker/shard/outbox.h"

#include <cassert>

namespace coney {

void Outbox::post(ShardId to, Mail&& mail) {
  shard_.check_thread();
  end_confirms();
  if (const auto node = static_cast<std::size_t>(node_of(to)); node != 0) [[unlikely]] {
    if (node < peers_.size()) peers_[node]->post(to, std::move(mail));
    return;
  }
  assert(exists(to));
  const std::size_t index = index_of(to);
  if (index >= outgoing_.size()) outgoing_.resize(index + 1);
  outgoing_[index].push_back(std::move(mail));
}

void Outbox::return_credit() {
  end_confirms();
  for (const PublishCreditMail& credit : credits_)
    post(connections_.way_to(credit.publisher), credit);
  credits_.clear();
}

bool Outbox::exists(ShardId shard) const {
  const auto node = static_cast<std::size_t>(node_of(shard));
  if (node != 0) return node < peers_.size() && peers_[node]->is_connected();
  return index_of(shard) < shard_.server().shards.size();
}

Peer& Outbox::peer(NodeNumber node) {
  const ClusterContext& cluster = shard_.server().cluster;
  while (peers_.size() <= static_cast<std::size_t>(node)) {
    const auto next = static_cast<NodeNumber>(peers_.size());
    peers_.push_back(std::make_unique<Peer>(shard_, *cluster.links, cluster.self, next));
  }
  return *peers_[static_cast<std::size_t>(node)];
}

void Outbox::tick() {
  for (const auto& peer : peers_) {
    if (peer) peer->tick();
  }
}

}  // namespace coney
