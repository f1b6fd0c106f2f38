#pragma once
// Deliveries of one channel that are not acknowledged in time (RabbitMQ's consumer timeout). Their
// consumer is cancelled and they go back to their queues; where there is none, or the client does
// not understand basic.cancel, the channel is closed. Of the consumer's argument
// x-consumer-timeout, the queue's settings and the configuration the first that is given counts; 0
// means no limit. Streams have none, nothing there waits for an acknowledgement, and neither have
// queues that are gone. Lives in its Subscriptions; used on the connection's shard only.
//
// A consumer with link credit is suspended instead, and loses only the deliveries that are overdue.
// The configuration does not apply to such a consumer of a classic queue, for which RabbitMQ has no
// timeout at all.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/client/acknowledgement_deadline.h"
#include "broker/client/client_scope.h"
#include "broker/client/consumers.h"
#include "broker/client/settlements.h"
#include "broker/client/unacked_window.h"

namespace coney {

class AcknowledgementTimeouts {
 public:
  // All of which outlive it.
  AcknowledgementTimeouts(ClientScope& client, ChannelOutput& output, UnackedWindow& unacked,
                          Consumers& consumers, Settlements& settlements)
      : client_(client),
        output_(output),
        unacked_(unacked),
        consumers_(consumers),
        settlements_(settlements) {}

  // Returns before which tick it need not be called again for deliveries that are out now.
  TickCount enforce(TickCount now);

 private:
  using Holder = Consumers::Holder;
  std::optional<std::int64_t> find_limit(QueueId queue, std::string_view queue_name,
                                         const Consumer* consumer);
  TickCount look_up_allowances();
  void warn(const Holder& holder);
  void close_channel(const AckAllowance& allowance);
  void cancel(const std::vector<ConsumerNumber>& overdue);
  void take_back(const std::vector<DeliveryTag>& overdue);

  ClientScope& client_;
  ChannelOutput& output_;
  UnackedWindow& unacked_;
  Consumers& consumers_;
  Settlements& settlements_;
  TickCount next_look_ = 0;
};

}  // namespace coney
