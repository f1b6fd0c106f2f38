#pragma once
// Mail for queues of this shard that cannot take it yet, because they are not known here or do not
// serve. Publishes wait unless memory runs short; calls and browses have a deadline. Used on the
// shard's thread.

#include <cstdint>
#include <set>
#include <vector>

#include "broker/base/early_mail.h"
#include "broker/shard/mail.h"
#include "broker/shard/queue_table.h"

namespace coney {

class Shard;

class WaitingMail {
 public:
  WaitingMail(Shard& shard, const QueueTable& queues) : shard_(shard), queues_(queues) {}

  // `queue` is the queue with this id, or null.
  bool must_wait(const Queue* queue, QueueId id) const {
    return queue ? !queue->serves() : id != given_up_ && queues_.is_to_come(id);
  }
  // REQUIRES: must_wait()
  void hold(QueueId queue, Mail mail);

  // The same two for mail with messages, which also waits while a stream is copied from RabbitMQ.
  bool must_message_wait(const Queue* queue, QueueId id) const {
    return must_wait(queue, id) || (has_copied_streams_ && queue && is_being_copied(*queue));
  }
  void hold_message(QueueId queue, Mail mail);
  // The catalog has changed.
  void follow_copies();

  // The queue serves again: its mail is handled now.
  void release(QueueId queue);
  // The topology has changed: mail for the queues that now exist is handled.
  void release_for_new_queues();
  // The queue is deleted: its mail is handled in the next turn, and finds it gone.
  void bounce(QueueId queue);

 private:
  struct Held {
    Mail mail;
    std::uint64_t deadline = UINT64_MAX;  // Milliseconds of Shard::uptime().
  };

  void hold_for_new_queue(QueueId queue, Mail mail);
  bool is_being_copied(const Queue& queue) const;
  void time_out(QueueId queue);
  void watch_memory(QueueId queue);
  void refuse_publishes(EarlyMail<QueueId, Held>& from, QueueId queue);

  Shard& shard_;
  const QueueTable& queues_;
  EarlyMail<QueueId, Held> for_known_, for_copied_;
  EarlyMail<QueueId, Mail> for_new_;
  bool has_copied_streams_ = false;
  std::set<QueueId> watched_;
  QueueId given_up_;  // Set while the mail for a queue that never appeared is being handled.
};

}  // namespace coney
