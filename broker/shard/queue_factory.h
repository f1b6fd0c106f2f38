#pragma once
// Makes the queue that a declaration asks for: a message queue or a stream, behind a proxy if it is
// replicated. Used on the shard's thread.

#include <memory>

#include "broker/queue/replicated/queue_proxy.h"
#include "broker/topology/catalog.h"

namespace coney {

class ShardStorage;

class QueueFactory {
 public:
  // `links` is null on a node without a cluster.
  QueueFactory(QueueHost& host, ShardStorage& storage, GroupLinks* links)
      : host_(host), storage_(storage), links_(links) {}

  // REQUIRES: `put.members` is empty for make_local(), and not empty for make_proxy().
  std::unique_ptr<Queue> make_local(const QueuePut& put);
  std::unique_ptr<QueueProxy> make_proxy(const QueuePut& put);

  // Whether a queue from make_local() can get replicas now. If not, the caller must ask again soon.
  static bool may_replicate(Queue& queue, QueueType type);
  // Wraps the queue in a proxy, which takes over its clients. REQUIRES: may_replicate()
  std::unique_ptr<QueueProxy> replicate(std::unique_ptr<Queue> queue, const CatalogQueue& known);

 private:
  MakeReplicaQueue replica_maker(QueueId id, std::shared_ptr<const QueueRecord> record,
                                 StoredQueueId stored);

  QueueHost& host_;
  ShardStorage& storage_;
  GroupLinks* const links_;
};

}  // namespace coney
