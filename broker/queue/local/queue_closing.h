#pragma once
// A queue between its close and its deletion, which another node or a missing majority can delay.
// It asks the topology until the queue is gone, and keeps publishers waiting meanwhile. They learn
// of the deletion if the queue goes soon, and otherwise get a nack. Used on the queue's shard.

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/interfaces/queue_client.h"

namespace coney {

class QueueClosing {
 public:
  // `reason` is as for QueueHost::delete_queue(). Without `lets_publishers_wait`, they get a nack
  // at once.
  QueueClosing(Queue& queue, std::string_view reason, bool lets_publishers_wait);

  // No leader can open the queue again, so it may be deleted.
  void committed();
  void on_time();
  bool refuses_messages() const;
  // Is called in place of storing a message. REQUIRES: id.sequence != 0
  PublishOutcome hold(const PublishId& id);
  void deleted() { answer_publishers(QueueRefusal::kDeleted); }

 private:
  void ask_for_deletion();
  void ask_later();
  void answer_publishers(QueueRefusal refusal);

  Queue& queue_;
  const std::string_view reason_;
  // Milliseconds of QueueHost::uptime().
  const std::uint64_t refuses_at_;
  std::uint64_t asks_at_ = UINT64_MAX;
  std::vector<ConfirmMail> held_;
};

}  // namespace coney
