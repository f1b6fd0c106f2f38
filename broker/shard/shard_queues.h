#pragma once
// The queues that live on a shard. This class creates, replicates and retires them as the topology
// changes, restores them after a start, and is the host that the shard's storage sees. Used on the
// shard's thread, except for StorageHost::mail().

#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/queue/storage/storage_host.h"
#include "broker/shard/ended_queues.h"
#include "broker/shard/queue_table.h"
#include "broker/shard/queue_timers.h"
#include "broker/shard/shard.h"
#include "broker/shard/waiting_mail.h"

namespace coney {

class ShardQueues final : public StorageHost {
 public:
  // `made_at` is the time at which the shard's uptime() was 0.
  ShardQueues(Shard& shard, EventLoop& loop, Shard::Clock::time_point made_at);

  // Returns null if the queue is not on this shard.
  Queue* find(QueueId id) const {
    shard_.check_thread();
    return table_.find(id);
  }
  Queue* find_even_ended(QueueId id) const {
    Queue* const queue = table_.find(id);
    return queue ? queue : ended_.find(id);
  }
  bool has_ended_queues() const { return !ended_.empty(); }
  // Whether a queue that find() misses is known to be deleted. See QueueTable::has_had().
  bool was_deleted(QueueId id) const { return !shard_.is_in_cluster() || table_.has_had(id); }
  WaitingMail& waiting_mail() { return waiting_mail_; }
  QueueTimers& timers() { return timers_; }

  // Applies the changes to the shard's catalog, its queues and its connections.
  void apply(const CatalogUpdate& update);
  void retire(QueueId id);
  void compact_some() { table_.compact_some(); }
  // Destroys all queues without retiring them, so their messages stay on disk.
  void clear() {
    table_.clear();
    ended_.clear();
  }

  // See the methods of QueueHost that have these names.
  void end_turn_later(QueueId queue) { ending_turns_.push_back(queue); }
  void tell_of_changes(QueueId queue) { awaiting_changes_.push_back(queue); }
  void scan_later(QueueId queue);
  // Calls Queue::end_turn() of the queues that have asked for it.
  void end_turn();

  // Keeps a queue's recovered messages until restore() gives them to the queue.
  void take_recovered(RestoreQueueMail&& mail) { recovered_.push_back(std::move(mail)); }
  bool has_recovered_messages() const { return !recovered_.empty(); }
  void restore();

  // ---- StorageHost ----
  void mail(StorageMail mail) override;
  StoredQueue* find_stored(QueueId id) override;
  void visit_queues(const std::function<void(StoredQueue&)>& visit) override;
  bool restoring() const override { return restoring_ != 0; }
  void confirm(const ConfirmMail& confirm) override { shard_.confirm(confirm); }
  void end_transaction(ShardId shard, TxId id) override;
  void storage_news() override;

 private:
  ShardGroups* groups() { return shard_.is_in_cluster() ? &shard_.groups() : nullptr; }
  void put_queue(const QueuePut& put);
  void put_members(const QueueMembersPut& change);
  void replicate(QueueId id);
  void forget_groups(const Catalog& before, const Change& change);
  void scan();

  Shard& shard_;
  QueueTable table_;
  EndedQueues ended_{shard_};
  WaitingMail waiting_mail_;
  QueueTimers timers_;
  std::vector<QueueId> awaiting_changes_, ending_turns_;
  Fifo<QueueId> scanning_;
  bool has_scan_task_ = false;
  std::vector<RestoreQueueMail> recovered_;
  std::uint32_t restoring_ = 0;  // The number of queues that wait for their recovered messages.
};

}  // namespace coney
