// Creates, replicates and retires the queues of a shard as the topology changes.

#include <chrono>

#include "broker/shard/queue_factory.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_stats.h"
#include "broker/storage/shard_storage.h"

namespace coney {
namespace {

constexpr std::chrono::milliseconds kUntilReplicated{50};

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
      connections_.for_each([vhost](ShardClient& client) { client.on_vhost_deleted(vhost->name); });
    }
    if (const auto* user = std::get_if<UserRemoved>(&change)) {
      connections_.for_each([user](ShardClient& client) { client.on_user_deleted(user->name); });
    }
  }
  for (QueueId id : std::exchange(awaiting_changes_, {})) {
    if (Queue* queue = find(id)) queue->retry_dead_letters();
  }
  waiting_mail_.release_for_new_queues();
}

void Shard::put_queue(const QueuePut& put) {
  if (find(put.id)) {
    QueueProxy* const proxy = groups_ ? groups_->find(put.stored_id) : nullptr;
    return proxy ? proxy->change_nodes(put.members, put.bootstrap_count) : replicate(put.id);
  }
  if (const Queue* former = queues_.occupant(put.id)) retire_queue(former->id());
  QueueFactory factory(*this, *storage_, groups_.get());
  std::unique_ptr<QueueProxy> made = put.members.empty() ? nullptr : factory.make_proxy(put);
  QueueProxy* const proxy = made.get();
  Queue& queue = queues_.put(proxy ? std::move(made) : factory.make_local(put));
  if (stats_ && !put.from_disk && !put.has_moved) {
    ++stats_->churn().queue_created;
    stats_->tell(QueueOpened{put.id});
  }
  if (put.from_disk && queue.logs()) {
    queue.await_restore();
    ++restoring_;
  } else {
    queue.bootstrap();
  }
  if (proxy) groups_->put(*proxy);
}

// Other nodes address a replicated queue on the shard that its stored id determines. A queue that
// lived on another shard before it was replicated stays there until the next start.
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
               .bootstrap_count = queue->bootstrap_count});
  } else if (shard_of_replicated(queue->stored_id, server_.shards.size()) == index_of(id_)) {
    groups_->put_elsewhere(queue->stored_id, queue->id.shard);
  }
}

// Replicates a queue that is in use, after its operations in progress have ended.
void Shard::replicate(QueueId id) {
  Queue* queue = find(id);
  const Vhost* vhost = queue ? catalog_.find_vhost(queue->record().vhost) : nullptr;
  const CatalogQueue* known = vhost ? vhost->find_queue(queue->record().name) : nullptr;
  if (!known || known->id != id || queue->is_replicated()) return;
  if (!QueueFactory::may_replicate(*queue, known->settings->type)) {
    return run_after(kUntilReplicated, [this, id] { replicate(id); });
  }
  // The shard that the other nodes address may not have got the change yet, and would drop their
  // answers to the new leader.
  Shard* const addressed =
      server_.shards[shard_of_replicated(known->stored_id, server_.shards.size())];
  if (addressed != this) {
    addressed->deliver_task([addressed, stored = known->stored_id, here = id_] {
      addressed->groups().put_elsewhere(stored, here);
    });
  }
  auto made = QueueFactory(*this, *storage_, groups_.get()).replicate(queues_.take(id), *known);
  QueueProxy& proxy = *made;
  queues_.put(std::move(made));
  groups_->put(proxy);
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
  if (groups_) groups_->remove(*queue);
  waiting_mail_.bounce(id);
  if (stats_) {
    ++stats_->churn().queue_deleted;
    stats_->tell(QueueGone{id, queue->shared_record(), queue->counters()});
  }
  queues_.take(id);
}

}  // namespace coney
