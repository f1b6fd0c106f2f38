#include "broker/client/subscriptions.h"

namespace coney {

Subscriptions::Subscriptions(ClientScope& client, ChannelOutput& output, ChannelStats& stats,
                             DirectReplyConsumer& direct_replies, Uncommitted& uncommitted)
    : consumers_(client, output, direct_replies),
      deliveries_(client, output, stats, unacked_, consumers_),
      settlements_(client, stats, unacked_, uncommitted, consumers_),
      timeouts_(client, output, unacked_, consumers_, settlements_) {}

void Subscriptions::node_lost(NodeNumber node) {
  consumers_.node_lost(node);
  unacked_.visit(0, [node](DeliveryTag, Unacked& delivery) {
    if (node_of(delivery.queue.shard) == node) delivery.lose();
  });
}

void Subscriptions::measure(ChannelGauges& gauges) const {
  consumers_.measure(gauges);
  gauges.messages_unacknowledged = unacked_.size();
}

// The consumers end first, because the messages that go back to the queues are not for them.
void Subscriptions::release(std::function<void()> then) {
  const auto done = consumers_.cancel_all(std::move(then));
  deliveries_.go_on();
  settlements_.requeue_all(Settlement::kRequeue);
  done();
}

}  // namespace coney
