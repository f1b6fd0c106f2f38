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
  // Acknowledges the deliveries with the tag `first` and those that `next` returns, as long as they
  // are outstanding, and tells their queues once. Returns their number, which is 0 in a
  // transaction.
  template <typename NextTag>
  std::size_t acknowledge_together(DeliveryTag first, NextTag&& next) {
    if (uncommitted_.transactional) return 0;
    UnackedRuns settled = std::move(settled_);
    settled.runs.clear();
    std::size_t count = 0;
    for (DeliveryTag tag = first; tag != 0 && unacked_.find(tag); tag = next(), ++count)
      settled.add(unacked_.take(tag));
    tell_queues(settled, Settlement::kAcknowledge);
    settled_ = std::move(settled);
    return count;
  }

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
  UnackedRuns settled_;  // scratch
};

}  // namespace coney
