#pragma once
// Settles the deliveries of one channel, and tells their queues what became of the messages. In a
// transaction that waits for the commit. Errors go to the client. Lives in its Subscriptions, and
// is used only on the connection's shard.

#include <vector>

#include "broker/client/channel_stats.h"
#include "broker/client/client_scope.h"
#include "broker/client/consumers.h"
#include "broker/client/unacked_window.h"
#include "broker/client/uncommitted.h"

namespace coney {

class Settlements {
 public:
  // All of which outlive it.
  Settlements(ClientScope& client, ChannelStats& stats, UnackedWindow& unacked,
              Uncommitted& uncommitted, Consumers& consumers)
      : client_(client),
        stats_(stats),
        unacked_(unacked),
        uncommitted_(uncommitted),
        consumers_(consumers) {}

  // With `multiple`, all deliveries up to the tag are meant, and the tag 0 means all.
  void settle(DeliveryTag tag, bool multiple, Settlement settlement);
  // Settles one delivery like settle(). A quorum queue first adds the annotations to the message,
  // and delays a redelivery until their x-opt-delivery-time; other queues ignore them.
  // REQUIRES: check_annotations() has passed them, and `settlement` is no acknowledgement.
  void settle_annotated(DeliveryTag tag, Settlement settlement, std::string_view annotations);
  // Acknowledges one delivery, and tells its queue in end_batch(). So the queue may be on the
  // stack. Returns false, and does nothing, in a transaction or if the delivery is not outstanding.
  bool acknowledge_later(DeliveryTag tag) {
    if (uncommitted_.transactional || !unacked_.find(tag)) return false;
    acknowledged_.add(unacked_.take(tag));
    return true;
  }
  // Queues may deliver at once.
  void end_batch() {
    if (!acknowledged_.runs.empty()) tell_collected(acknowledged_, Settlement::kAcknowledge);
  }
  // Like tell_queues(), and empties `runs`, to which the queues' deliveries may add meanwhile.
  void tell_collected(UnackedRuns& runs, Settlement settlement);

  // Tells the queues of what has been taken out of the window; queues may deliver at once. Sorts
  // `settled`.
  void tell_queues(UnackedRuns& settled, Settlement settlement);
  // All but what an open transaction has settled.
  void requeue_all(Settlement how);

 private:
  void settle_at_commit(DeliveryTag last, bool multiple, Settlement settlement);

  ClientScope& client_;
  ChannelStats& stats_;
  UnackedWindow& unacked_;
  Uncommitted& uncommitted_;
  Consumers& consumers_;
  UnackedRuns acknowledged_;  // Since the last end_batch().
  UnackedRuns settled_;       // scratch
};

}  // namespace coney
