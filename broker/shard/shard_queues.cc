#include "broker/shard/shard_queues.h"

#include <chrono>
#include <utility>

#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/concerned_shards.h"
#include "broker/shard/queue_factory.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_requests.h"
#include "broker/shard/shard_stats.h"
#include "broker/topology/vhost_quota.h"

namespace coney {
namespace {

constexpr std::chrono::milliseconds kUntilReplicated{50};

// Every node has a proxy for a replicated queue, and only its first member counts the queue.
bool is_first_member(const Shard& shard, const std::vector<MemberId>& members) {
  return !members.empty() && node_of(members.front()) == shard.server().cluster.self;
}

}  // namespace

ShardQueues::ShardQueues(Shard& shard, EventLoop& loop, Shard::Clock::time_point made_at)
    : shard_(shard),
      table_(shard.id(), shard.server().cluster.first_generation),
      waiting_mail_(shard, table_),
      timers_(shard, made_at, loop, table_) {}

namespace {

void follow_quota(Shard& shard, const Change& change) {
  const auto update = [&shard](const std::string& name) {
    const Vhost* vhost = shard.catalog().find_vhost(name);
    shard.meter_of(name)->set_quota(vhost ? quota_of(*vhost) : VhostQuota());
  };
  if (const auto* put = std::get_if<ParameterPut>(&change)) update(put->record->vhost);
  if (const auto* removed = std::get_if<ParameterRemoved>(&change)) update(removed->vhost);
  if (const auto* removed = std::get_if<VhostRemoved>(&change)) update(removed->name);
}

bool deletes_stream(const Catalog& catalog, const Change& change) {
  const CatalogQueue* queue = removed_queue(catalog, change);
  return queue && queue->record->type == "stream";
}

}  // namespace

// concerned_shards() has to name this shard for every change that has an effect here.
void ShardQueues::apply(const CatalogUpdate& update) {
  const Catalog before = shard_.catalog();
  shard_.catalog().advance_to(update.catalog);
  bool has_deleted_stream = false;
  for (const Change& change : update.changes) {
    if (groups()) forget_groups(before, change);
    has_deleted_stream = has_deleted_stream || deletes_stream(before, change);
    if (index_of(shard_.id()) == 0) follow_quota(shard_, change);
    const bool is_of_node =
        std::holds_alternative<NodePut>(change) || std::holds_alternative<NodeRemoved>(change);
    if (groups() && is_of_node) groups()->nodes_changed();
    if (const auto* put = std::get_if<QueuePut>(&change);
        put && put->id.valid() && put->id.shard == shard_.id()) {
      put_queue(*put);
    }
    if (const auto* put = std::get_if<QueueSettingsPut>(&change)) {
      if (Queue* queue = find(put->id)) queue->change_settings(put->settings);
    }
    if (const auto* put = std::get_if<QueueMembersPut>(&change)) {
      put_members(*put);
    }
    if (const auto* vhost = std::get_if<VhostRemoved>(&change)) {
      shard_.connections().for_each(
          [vhost](ShardClient& client) { client.on_vhost_deleted(vhost->name); });
    }
    if (const auto* user = std::get_if<UserRemoved>(&change)) {
      shard_.connections().for_each(
          [user](ShardClient& client) { client.on_user_deleted(user->name); });
    }
  }
  if (has_deleted_stream)
    shard_.connections().for_each([](ShardClient& client) { client.on_stream_deleted(); });
  waiting_mail_.follow_copies();
  for (QueueId id : std::exchange(awaiting_changes_, {})) {
    if (Queue* queue = find(id)) queue->retry_dead_letters();
  }
  waiting_mail_.release_for_new_queues();
}

void ShardQueues::put_queue(const QueuePut& put) {
  if (find(put.id)) {
    QueueProxy* const proxy = groups() ? groups()->find(put.stored_id) : nullptr;
    return proxy ? proxy->change_nodes(put.members, put.bootstrap_count) : replicate(put.id);
  }
  if (const Queue* former = table_.occupant(put.id)) retire(former->id());
  QueueFactory factory(shard_, shard_.storage(), groups());
  std::unique_ptr<QueueProxy> made = put.members.empty() ? nullptr : factory.make_proxy(put);
  QueueProxy* const proxy = made.get();
  Queue& queue = table_.put(proxy ? std::move(made) : factory.make_local(put));
  if (shard_.stats() && !put.from_disk && !put.has_moved) {
    const bool counts = !proxy || is_first_member(shard_, put.members);
    if (counts) ++shard_.stats()->churn().queue_created;
    // forget_groups() does not see a queue that has come and gone in one commit.
    if (counts && proxy &&
        shard_.catalog().stored_id(put.record->vhost, put.record->name, put.id) != put.stored_id)
      ++shard_.stats()->churn().queue_deleted;
    shard_.stats()->tell(QueueOpened{put.id});
  }
  if (put.from_disk && queue.logs()) {
    queue.await_restore();
    ++restoring_;
  } else {
    queue.bootstrap();
  }
  if (proxy) groups()->put(*proxy);
}

// Other nodes address a replicated queue on the shard that its stored id determines. A queue that
// lived on another shard before it was replicated stays there until the next start.
void ShardQueues::put_members(const QueueMembersPut& change) {
  const Vhost* vhost = shard_.catalog().find_vhost(change.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(change.name) : nullptr;
  if (!queue || queue->id != change.id) return;  // A later change has removed it.
  if (queue->id.shard == shard_.id()) {
    put_queue({.record = queue->record,
               .id = queue->id,
               .stored_id = queue->stored_id,
               .settings = queue->settings,
               .home = queue->home,
               .has_moved = true,
               .members = change.members,
               .bootstrap_count = change.bootstrap_count});
  } else if (shard_of_replicated(queue->stored_id, shard_.server().shards.size()) ==
             index_of(shard_.id())) {
    groups()->put_elsewhere(queue->stored_id, queue->id.shard);
  }
}

// Replicates a queue that is in use, after its operations in progress have ended.
void ShardQueues::replicate(QueueId id) {
  Queue* queue = find(id);
  const Vhost* vhost = queue ? shard_.catalog().find_vhost(queue->record().vhost) : nullptr;
  const CatalogQueue* known = vhost ? vhost->find_queue(queue->record().name) : nullptr;
  if (!known || known->id != id || queue->is_replicated()) return;
  if (!QueueFactory::may_replicate(*queue, known->settings->type)) {
    return shard_.run_after(kUntilReplicated, [this, id] { replicate(id); });
  }
  // The shard that the other nodes address may not have got the change yet, and would drop their
  // answers to the new leader.
  Shard* const addressed =
      shard_.server().shards[shard_of_replicated(known->stored_id, shard_.server().shards.size())];
  if (addressed != &shard_) {
    addressed->deliver_task([addressed, stored = known->stored_id, here = shard_.id()] {
      addressed->groups().put_elsewhere(stored, here);
    });
  }
  auto made = QueueFactory(shard_, shard_.storage(), groups()).replicate(table_.take(id), *known);
  QueueProxy& proxy = *made;
  table_.put(std::move(made));
  groups()->put(proxy);
}

// A replicated queue counts as deleted here, because retire() no longer knows its members.
void ShardQueues::forget_groups(const Catalog& before, const Change& change) {
  const auto forget = [this](const CatalogQueue& queue) {
    groups()->forget_elsewhere(queue.stored_id);
    if (shard_.stats() && groups()->find(queue.stored_id) && is_first_member(shard_, queue.members))
      ++shard_.stats()->churn().queue_deleted;
  };
  if (const CatalogQueue* queue = removed_queue(before, change)) forget(*queue);
  const auto* removed = std::get_if<VhostRemoved>(&change);
  const Vhost* vhost = removed ? before.find_vhost(removed->name) : nullptr;
  if (!vhost) return;
  for (const auto& [name, queue] : vhost->queues) forget(*queue);
}

void ShardQueues::retire(QueueId id) {
  Queue* queue = find(id);
  if (!queue) return;
  const bool is_counted = groups() && groups()->find(queue->stored_id()) == queue;
  const bool needs_time = ended_.needs_time(*queue);
  if (!needs_time) queue->retire();
  if (groups()) groups()->remove(*queue);
  waiting_mail_.bounce(id);
  if (shard_.stats()) {
    if (!is_counted) ++shard_.stats()->churn().queue_deleted;
    shard_.stats()->tell(QueueGone{id, queue->shared_record(), queue->counters()});
  }
  if (auto taken = table_.take(id); needs_time) ended_.keep(std::move(taken));
}

void ShardQueues::end_turn() {
  for (QueueId id : std::exchange(ending_turns_, {})) {
    if (Queue* queue = find(id)) queue->end_turn();
  }
}

void ShardQueues::scan_later(QueueId queue) {
  scanning_.push_back(queue);
  if (!std::exchange(has_scan_task_, true)) shard_.run_later([this] { scan(); });
}

// A stream that does not finish asks again, and then comes last.
void ShardQueues::scan() {
  for (std::size_t left = scanning_.size(); left != 0 && shard_.may_scan(); --left) {
    const QueueId id = scanning_.front();
    scanning_.pop_front();
    if (Queue* queue = find(id)) queue->scan();
  }
  has_scan_task_ = !scanning_.empty();
  if (has_scan_task_) shard_.run_later([this] { scan(); });
}

void ShardQueues::restore() {
  for (RestoreQueueMail& mail : std::exchange(recovered_, {})) {
    --restoring_;
    if (Queue* queue = find(mail.queue)) queue->restore(mail.lanes, std::move(mail.group));
  }
  if (!restoring()) shard_.storage().restored();
}

// ---- for the disk ----

void ShardQueues::mail(StorageMail mail) {
  std::visit([this](auto& each) { shard_.deliver_mail(std::move(each)); }, mail);
}

StoredQueue* ShardQueues::find_stored(QueueId id) {
  Queue* const queue = find_even_ended(id);
  return queue ? &queue->disk() : nullptr;
}

void ShardQueues::visit_queues(const std::function<void(StoredQueue&)>& visit) {
  table_.for_each([&visit](Queue& queue) { visit(queue.disk()); });
}

void ShardQueues::end_transaction(ShardId shard, TxId id) {
  shard_.post(shard, TransactionEndedMail{id});
}

void ShardQueues::storage_news() {
  ShardRequests& requests = shard_.requests();
  ShardConnections& connections = shard_.connections();
  if (!requests.waits_for_storage() && !connections.waits_for_storage()) return;
  if (shard_.storage().congested()) return;
  requests.on_storage_ready();
  connections.on_storage_ready();
}

}  // namespace coney
