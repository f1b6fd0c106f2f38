#pragma once
// Settling on one channel (spec 1.8.3.13 and what follows): basic.ack, reject, nack and recover,
// and telling queues what became of their messages. In a transaction that waits for tx.commit.
// Errors go to the client. Lives in its Channel; used on the connection's shard only.

#include <vector>

#include "amqp/methods.h"
#include "broker/channel/channel_client.h"
#include "broker/channel/channel_stats.h"
#include "broker/channel/consumers.h"
#include "broker/channel/unacked_window.h"
#include "broker/channel/uncommitted.h"

namespace coney {

class Settlements {
 public:
  // All of which outlive it.
  Settlements(ChannelClient& client, ChannelStats& stats, UnackedWindow& unacked,
              Uncommitted& uncommitted, Consumers& consumers)
      : client_(client),
        stats_(stats),
        unacked_(unacked),
        uncommitted_(uncommitted),
        consumers_(consumers) {}

  void on(const amqp::BasicAck& ack) {
    settle(ack.delivery_tag, ack.multiple, Settlement::kAcknowledge);
  }
  // Settles the frames of basic.ack that `bytes` begin with together, as long as each names one
  // outstanding delivery of this channel. Returns their size.
  std::size_t take_acks(std::string_view bytes);
  void on(const amqp::BasicReject& reject) {
    settle(reject.delivery_tag, false, reject.requeue ? Settlement::kRequeue : Settlement::kReject);
  }
  void on(const amqp::BasicNack& nack) {
    settle(nack.delivery_tag, nack.multiple,
           nack.requeue ? Settlement::kGiveBack : Settlement::kDiscard);
  }
  void on(const amqp::BasicRecover& recover);
  void on(const amqp::BasicRecoverAsync& recover);

  // Tells the queues of what has been taken out of the window; queues may deliver at once. Sorts
  // `settled`.
  void tell_queues(UnackedRuns& settled, Settlement settlement);
  // All but what an open transaction has settled.
  void requeue_all(Settlement how);

 private:
  void settle(DeliveryTag tag, bool multiple, Settlement settlement);
  void settle_at_commit(DeliveryTag last, bool multiple, Settlement settlement);

  ChannelClient& client_;
  ChannelStats& stats_;
  UnackedWindow& unacked_;
  Uncommitted& uncommitted_;
  Consumers& consumers_;
  UnackedRuns settled_;  // scratch
};

}  // namespace coney
