#pragma once
// What the client of one channel is sent: deliveries to its consumers, single messages that it asks
// for, and direct replies. Errors go to the client. Lives in its Subscriptions, and is used only on
// the connection's shard.

#include <string>

#include "broker/client/channel_stats.h"
#include "broker/client/client_scope.h"
#include "broker/client/consumers.h"
#include "broker/client/unacked_window.h"

namespace coney {

class Deliveries {
 public:
  // All of which outlive it.
  Deliveries(ClientScope& client, ChannelOutput& output, ChannelStats& stats,
             UnackedWindow& unacked, Consumers& consumers)
      : client_(client), output_(output), stats_(stats), unacked_(unacked), consumers_(consumers) {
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

  struct Got {
    MessageRef message;
    DeliveryTag tag = 0;
    bool redelivered = false;
    std::uint64_t ready_left = 0;
  };
  // Takes one message without a consumer. `then` gets null if the queue is empty.
  using ThenGot = std::function<void(const Got*)>;
  void get(const std::string& queue_name, bool no_ack, ThenGot then);
  // Limits the unacknowledged deliveries of all consumers together; 0 is no limit.
  void set_shared_prefetch(std::uint16_t messages);

 private:
  void send(const Consumer& consumer, DeliverMail& mail);
  void send_on_credit(const Consumer& consumer, DeliverMail& mail);
  DeliveryTag remember(const Consumer& consumer, const DeliverMail& mail);
  bool check_get(const CatalogQueue& queue);
  void send_got(QueueId queue, const std::string& queue_name, bool no_ack,
                const QueueDelivery& delivery, const ThenGot& then);
  void count_unlimited();

  ClientScope& client_;
  ChannelOutput& output_;
  ChannelStats& stats_;
  UnackedWindow& unacked_;
  Consumers& consumers_;
};

}  // namespace coney
