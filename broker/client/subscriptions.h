#pragma once
// Everything that the client of one channel receives. Consumers says who is sent messages,
// Deliveries sends them, the UnackedWindow has those that are not settled, and Settlements and
// AcknowledgementTimeouts end that. Lives in its ClientChannel, and is used only on the
// connection's shard.

#include <functional>

#include "broker/client/acknowledgement_timeouts.h"
#include "broker/client/consumers.h"
#include "broker/client/deliveries.h"
#include "broker/client/settlements.h"
#include "broker/client/unacked_window.h"

namespace coney {

class Subscriptions {
 public:
  // The arguments outlive it.
  Subscriptions(ClientScope& client, ChannelOutput& output, ChannelStats& stats,
                DirectReplyConsumer& direct_replies, Uncommitted& uncommitted);

  Consumers& consumers() { return consumers_; }
  Deliveries& deliveries() { return deliveries_; }
  UnackedWindow& unacked() { return unacked_; }
  Settlements& settlements() { return settlements_; }

  // The node's queues have given their deliveries to others, so settling these has no effect.
  void node_lost(NodeNumber node);
  TickCount enforce_timeouts(TickCount now) { return timeouts_.enforce(now); }
  void measure(ChannelGauges& gauges) const;
  // See ClientChannel::release().
  void release(std::function<void()> then);

 private:
  UnackedWindow unacked_;
  Consumers consumers_;
  Deliveries deliveries_;
  Settlements settlements_;
  AcknowledgementTimeouts timeouts_;
};

}  // namespace coney
