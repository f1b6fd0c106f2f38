#include "broker/shard/transfer.h"

#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

// An older node takes a transfer for a publish.
bool may_be_dropped_as_duplicate(Shard& shard, QueueId id) {
  if (versions_of(shard.server().cluster.links).all_have(link_version::kTransfers)) return false;
  for (const auto& [vhost_name, vhost] : shard.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->id == id) return queue->settings->deduplication.has_value();
    }
  }
  return false;
}

}  // namespace

void transfer(Shard& shard, QueueId queue, std::vector<MessageRef> messages,
              const QueueHost::ThenPublished& then, Transfer marks) {
  if (!queue.valid() || !shard.exists(queue.shard) || may_be_dropped_as_duplicate(shard, queue))
    return shard.back_here(then)({});
  shard.post(queue.shard,
             PublishRequestMail{queue, std::move(messages), shard.back_here(then), marks});
}

}  // namespace coney
