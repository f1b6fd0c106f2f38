#pragma once
// All lanes of a message queue with their storage: the core's lane for each priority, and one lane
// for pending dead letters. Used on the queue's shard.

#include <memory>
#include <vector>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/local/dead_letter_publisher.h"
#include "broker/queue/local/queue_replication.h"
#include "broker/queue/local/queue_storage.h"

namespace coney {

class QueueLanes {
 public:
  struct LaneStorage {
    QueueLevel level;
    std::unique_ptr<QueueStorage> storage;
  };

  QueueLanes(Queue& queue, QueueCore& core) : queue_(queue), core_(core) {}

  // From now on decisions are logged in the Raft group, and a message stays until its removal is
  // committed.
  void join(QueueReplication& replication);

  MessageLane& lane_of(QueueLevel level);
  // Whether the message waits in the queue or is held by a client.
  bool is_queued(QueuePosition position);

  // ---- storage, which a lane gets when it first needs the disk ----
  QueueStorage* find_storage(QueueLevel level);
  QueueStorage& storage_of(QueueLevel level);
  std::vector<LaneStorage>& storages() { return storages_; }
  // Logs the messages that have left, and pages in and out. Follows every change of the core.
  void store_changes() {
    const bool is_plain = storages_.empty() && !core_.lanes().has_priorities();
    if (!is_plain || queue_.journal().exceeds_window(core_.lanes().lowest(), 1)) store_lanes();
  }
  void restore(std::vector<RecoveredLane>& lanes);
  // Forgets all messages, because they are to be copied from another replica.
  void clear();

  // ---- dead letters ----
  // Null until a message has died, or this queue has refused a dead letter.
  DeadLetterPublisher* find_dead_letters() const { return dead_letters_.get(); }
  DeadLetterPublisher& dead_letters();
  PendingLetters* pending_letters() { return dead_letters_ ? dead_letters_->pending() : nullptr; }
  bool keeps_letters(QueueLevel level) const;
  // Whether a dead letter may be added to the pending letters.
  bool may_keep_letters() const;
  // Null if the pending letters do not outlive the broker. REQUIRES: may_keep_letters()
  QueueStorage* letter_storage();
  // These methods are called after every change. The leader sends dead letters, and a follower only
  // stores them. REQUIRES: find_dead_letters()
  void send_dead_letters();
  void store_letters();

 private:
  void store_lanes();

  Queue& queue_;
  QueueCore& core_;
  QueueReplication* replication_ = nullptr;
  std::vector<LaneStorage> storages_;
  std::unique_ptr<DeadLetterPublisher> dead_letters_;
};

}  // namespace coney
