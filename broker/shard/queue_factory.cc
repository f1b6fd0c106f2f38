#include "broker/shard/queue_factory.h"

#include <cassert>

#include "broker/queue/replicated/lone_proxy.h"
#include "broker/queue/replicated/message_replica.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/queue/stream/stream_queue.h"

namespace coney {
namespace {

template <typename Kind>
ReplicaQueue take_over(std::unique_ptr<Queue> queue, auto make, const ReplicaPlacement& place) {
  return make(std::unique_ptr<Kind>(static_cast<Kind*>(queue.release())), place);
}

}  // namespace

std::unique_ptr<Queue> QueueFactory::make_local(const QueuePut& put) {
  assert(put.members.empty());
  const bool outlives_broker = put.record->durable && !put.record->exclusive;
  const StoredQueueId stored = outlives_broker ? put.stored_id : StoredQueueId{};
  if (put.settings->type == QueueType::kStream) {
    return std::make_unique<StreamQueue>(host_, storage_, storage_.stream_pages(), put.id,
                                         put.record, put.settings, stored);
  }
  const bool wants_replicas = put.settings->type == QueueType::kQuorum || put.settings->mirrored;
  if (wants_replicas && stored != StoredQueueId{} && !links_ && host_.config().replicates_queues) {
    return std::make_unique<LoneProxy>(host_, storage_, put.id, put.record, put.settings, stored,
                                       replica_maker(put.id, put.record, stored));
  }
  return std::make_unique<MessageQueue>(host_, storage_, put.id, put.record, put.settings, stored);
}

std::unique_ptr<QueueProxy> QueueFactory::make_proxy(const QueuePut& put) {
  assert(links_ && !put.members.empty());
  return std::make_unique<QueueProxy>(host_, storage_, put.id, put.record, put.settings,
                                      put.stored_id,
                                      ReplicaPlacement{links_, put.members, put.bootstrap_count},
                                      replica_maker(put.id, put.record, put.stored_id));
}

MakeReplicaQueue QueueFactory::replica_maker(QueueId id, std::shared_ptr<const QueueRecord> record,
                                             StoredQueueId stored) {
  return [&host = host_, &storage = storage_, id, record = std::move(record), stored](
             QueueSettingsPtr settings, ReplicaPlacement place) -> ReplicaQueue {
    if (settings->type == QueueType::kStream) {
      auto stream = std::make_unique<StreamQueue>(host, storage, storage.stream_pages(), id, record,
                                                  std::move(settings), stored, std::move(place));
      Replica* const replica = stream->replica();
      return {std::move(stream), replica};
    }
    auto queue =
        std::make_unique<MessageQueue>(host, storage, id, record, std::move(settings), stored);
    Replica& replica = MessageReplica::attach(*queue, std::move(place)).replica();
    return {std::move(queue), &replica};
  };
}

bool QueueFactory::may_replicate(Queue& queue, QueueType type) {
  assert(!queue.is_replicated());
  return type == QueueType::kStream ? static_cast<StreamQueue&>(queue).may_be_replicated()
                                    : static_cast<MessageQueue&>(queue).may_be_replicated();
}

std::unique_ptr<QueueProxy> QueueFactory::replicate(std::unique_ptr<Queue> queue,
                                                    const CatalogQueue& known) {
  const ReplicaPlacement place{links_, known.members, known.bootstrap_count};
  ReplicaQueue in_use =
      known.settings->type == QueueType::kStream
          ? take_over<StreamQueue>(std::move(queue), StreamQueue::take_over, place)
          : take_over<MessageQueue>(std::move(queue), MessageReplica::take_over, place);
  return std::make_unique<QueueProxy>(
      host_, storage_, known.id, known.record, known.settings, known.stored_id, place,
      replica_maker(known.id, known.record, known.stored_id), std::move(in_use));
}

}  // namespace coney
