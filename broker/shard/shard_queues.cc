// The queues of a shard: made, replicated and retired as the topology says.

#include <chrono>

#include "broker/queue/replicated/queue_proxy.h"
#include "broker/shard/for_each_connection.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_stats.h"
#include "broker/storage/shard_storage.h"
#include "broker/stream/stream_queue.h"

namespace coney {
namespace {

constexpr std::chrono::milliseconds kUntilReplicated{50};

// Of a replicated queue's parts on this node; none: they are a MessageQueue.
QueueProxy::MakeMember member_maker(QueueHost& host, ShardStorage& storage, QueueId id,
                                    std::shared_ptr<const QueueRecord> record, QueueType type,
                                    StoredQueueId stored) {
  if (type != QueueType::kStream) return {};
  return [&host, &storage, id, record = std::move(record), stored](QueueSettingsPtr settings,
                                                                   QueuePlace place) {
    return std::make_unique<StreamQueue>(host, storage, storage.stream_pages(), id, record,
                                         std::move(settings), stored, std::move(place));
  };
}

}  // namespace

void Shard::apply(const Changes& changes) {
  for (const Change& change : changes) {
    if (groups_) forget_groups(change);
    catalog_.apply(change);
    const bool is_of_node =
        std::holds_alternative<NodePut>(change) || std::holds_alternative<NodeRemoved>(change);
    if (groups_ && is_of_node) groups_->nodes_changed();
    if (const auto* put = std::get_if<QueuePut>(&change);
        put && put->id.valid() && put->id.shard == id_) {
      put_queue(*put);
    }
    if (const auto* put = std::get_if<QueueSettingsPut>(&change)) {
      if (Queue* queue = find(put->id)) queue->change_settings(put->settings);
    }
    if (const auto* put = std::get_if<QueueMembersPut>(&change)) {
      put_members(*put);
    }
    if (const auto* vhost = std::get_if<VhostRemoved>(&change)) {
      for_each_connection([vhost](ShardClient& client) { client.on_vhost_deleted(vhost->name); });
    }
    if (const auto* user = std::get_if<UserRemoved>(&change)) {
      for_each_connection([user](ShardClient& client) { client.on_user_deleted(user->name); });
    }
  }
  for (QueueId id : std::exchange(awaiting_changes_, {})) {
    if (Queue* queue = find(id)) queue->retry_dead_letters();
  }
  handle_early_mail();
}

void Shard::put_queue(const QueuePut& put) {
  if (put.id.slot >= queues_.size()) queues_.resize(put.id.slot + 1);
  QueueSlot& slot = queues_[put.id.slot];
  if (slot.queue && slot.generation == put.id.generation) {
    if (slot.queue->is_replicated()) return slot.queue->change_nodes(put.members);
    return replicate(put.id);
  }
  if (slot.queue) retire_queue({id_, put.id.slot, slot.generation});
  slot.generation = put.id.generation;
  slot.queue = make_queue(put);
  if (stats_ && !put.from_disk && !put.has_moved) {
    ++stats_->churn().queue_created;
    stats_->tell(QueueOpened{put.id});
  }
  if (put.from_disk && slot.queue->logs()) {
    slot.queue->await_restore();
    ++restoring_;
  } else {
    slot.queue->found();
  }
  waited_for_ += slot.queue->restoring() ? 1 : 0;
  if (!put.members.empty()) groups_->put(put.stored_id, put.id);
}

// Other nodes look for a replicated queue where its stored id says. One that lived elsewhere here
// before it was replicated stays there until the next start.
void Shard::put_members(const QueueMembersPut& change) {
  const Vhost* vhost = catalog_.find_vhost(change.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(change.name) : nullptr;
  if (!queue) return;
  if (queue->id.shard == id_) {
    put_queue({.record = queue->record,
               .id = queue->id,
               .stored_id = queue->stored_id,
               .settings = queue->settings,
               .home = queue->home,
               .has_moved = true,
               .members = queue->members,
               .founders = queue->founders});
  } else if (shard_of_replicated(queue->stored_id, server_.shards.size()) == index_of(id_)) {
    groups_->put_elsewhere(queue->stored_id, queue->id.shard);
  }
}

// Of a queue in use: what is under way ends first.
void Shard::replicate(QueueId id) {
  Queue* queue = find(id);
  const Vhost* vhost = queue ? catalog_.find_vhost(queue->record().vhost) : nullptr;
  const CatalogQueue* known = vhost ? vhost->find_queue(queue->record().name) : nullptr;
  if (!known || known->id != id || queue->is_replicated()) return;
  if (!queue->may_be_replicated()) {
    return run_after(kUntilReplicated, [this, id] { replicate(id); });
  }
  std::unique_ptr<Queue>& place = queues_[id.slot].queue;
  waited_for_ -= place->restoring() ? 1 : 0;
  std::unique_ptr<ReplicaQueue> plain(static_cast<ReplicaQueue*>(place.release()));
  place = std::make_unique<QueueProxy>(
      *this, *storage_, std::move(plain), known->settings,
      QueuePlace{groups_.get(), known->members, known->founders},
      member_maker(*this, *storage_, id, known->record, known->settings->type, known->stored_id));
  waited_for_ += place->restoring() ? 1 : 0;
  groups_->put(known->stored_id, id);
}

void Shard::forget_groups(const Change& change) {
  if (const auto* gone = std::get_if<QueueRemoved>(&change)) {
    const Vhost* vhost = catalog_.find_vhost(gone->vhost);
    const CatalogQueue* queue = vhost ? vhost->find_queue(gone->name) : nullptr;
    if (queue) groups_->forget_elsewhere(queue->stored_id);
  }
  const auto* removed = std::get_if<VhostRemoved>(&change);
  const Vhost* vhost = removed ? catalog_.find_vhost(removed->name) : nullptr;
  if (!vhost) return;
  for (const auto& [name, queue] : vhost->queues) groups_->forget_elsewhere(queue->stored_id);
}

void Shard::retire_queue(QueueId id) {
  Queue* queue = find(id);
  if (!queue) return;
  queue->retire();
  waited_for_ -= queue->restoring() ? 1 : 0;
  if (groups_) groups_->remove(queue->stored_id());
  // Whoever waits for the queue hears that it is gone.
  for (WaitingMail& each : std::exchange(queues_[id.slot].waiting, {})) {
    post(id_, std::move(each.mail));
  }
  if (stats_) {
    ++stats_->churn().queue_deleted;
    stats_->tell(QueueGone{id, queue->shared_record(), queue->counters()});
  }
  queues_[id.slot].queue.reset();
}

std::unique_ptr<Queue> Shard::make_queue(const QueuePut& put) {
  const bool outlives_broker = put.record->durable && !put.record->exclusive;
  const StoredQueueId stored_id = outlives_broker ? put.stored_id : StoredQueueId{};
  const QueueType type = put.settings->type;
  if (!put.members.empty()) {
    return std::make_unique<QueueProxy>(
        *this, *storage_, put.id, put.record, put.settings, put.stored_id,
        QueuePlace{groups_.get(), put.members, put.founders},
        member_maker(*this, *storage_, put.id, put.record, type, put.stored_id));
  }
  if (type == QueueType::kStream) {
    return std::make_unique<StreamQueue>(*this, *storage_, storage_->stream_pages(), put.id,
                                         put.record, put.settings, stored_id);
  }
  return std::make_unique<MessageQueue>(*this, *storage_, put.id, put.record, put.settings,
                                        stored_id);
}

}  // namespace coney
