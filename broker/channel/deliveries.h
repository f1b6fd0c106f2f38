#pragma once
// What the client of one channel is sent: deliveries to its consumers, basic.get, direct replies;
// and basic.qos, which limits how much of it may be unacknowledged. Errors go to the client. Lives
// in its Channel; used on the connection's shard only.

#include <string>

#include "amqp/methods.h"
#include "broker/channel/channel_client.h"
#include "broker/channel/channel_stats.h"
#include "broker/channel/consumers.h"
#include "broker/channel/unacked_window.h"

namespace coney {

class Deliveries {
 public:
  // All of which outlive it.
  Deliveries(ChannelClient& client, ChannelStats& stats, UnackedWindow& unacked,
             Consumers& consumers)
      : client_(client), stats_(stats), unacked_(unacked), consumers_(consumers) {
    consumers_.when_room([this] { go_on(); });
  }
  Deliveries(const Deliveries&) = delete;
  Deliveries& operator=(const Deliveries&) = delete;

  // From a queue. It gets back what is for a consumer that is gone.
  void deliver(DeliverMail& mail);
  // Nothing unless the channel takes direct replies with this key.
  void deliver(const DirectReplyMail& mail);
  // With what had to wait for the channel's prefetch; what has no consumer any more goes back.
  void go_on();

  void on(const amqp::BasicGet& get);
  void on(const amqp::BasicQos& qos);

 private:
  void send(const Consumer& consumer, DeliverMail& mail);
  DeliveryTag remember(const Consumer& consumer, const DeliverMail& mail);
  void send_stream_message(const Consumer& consumer, DeliveryTag tag, const DeliverMail& mail);
  bool check_get(const CatalogQueue& queue);
  void send_got(QueueId queue, const std::string& queue_name, bool no_ack,
                const QueueDelivery& delivery);
  void count_unlimited();

  ChannelClient& client_;
  ChannelStats& stats_;
  UnackedWindow& unacked_;
  Consumers& consumers_;
};

}  // namespace coney
