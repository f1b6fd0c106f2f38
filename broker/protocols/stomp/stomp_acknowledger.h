#pragma once
// Takes the ACK and NACK frames of a STOMP client. With `ack:client` they also settle the earlier
// messages of the same subscription, and, unlike in RabbitMQ, of no other. A message can still be
// settled after UNSUBSCRIBE. Errors go to the client. Lives in its StompChannel, and is used only
// on the connection's shard.

#include <deque>
#include <unordered_map>
#include <unordered_set>

#include "broker/client/client_channel.h"
#include "broker/protocols/stomp/stomp_answers.h"
#include "broker/protocols/stomp/stomp_transactions.h"

namespace coney {

class StompAcknowledger {
 public:
  // The arguments outlive it.
  StompAcknowledger(ClientChannel& channel, StompAnswers& answers, StompTransactions& transactions)
      : channel_(channel), answers_(answers), transactions_(transactions) {}

  // The consumer has `ack:client`, from now until it ends.
  void add_cumulative(ConsumerNumber consumer) { cumulative_.insert(consumer); }
  // After a consumer timeout, the consumer has lost its messages to the queue.
  void consumer_ends(ConsumerNumber consumer, bool has_lost_messages);
  // REQUIRES: every delivery that needs an acknowledgement is noted, in order.
  void note_deliveries(ConsumerNumber consumer, DeliveryTag first, std::size_t count);

  void settle(const stomp::Frame& frame);

 private:
  struct Tags {
    DeliveryTag first, end;
  };

  std::optional<DeliveryTag> read_tag(const stomp::Frame& frame);
  Settlement settlement_of(const stomp::Frame& frame);
  void settle_up_to(DeliveryTag last, ConsumerNumber consumer, Settlement settlement);

  ClientChannel& channel_;
  StompAnswers& answers_;
  StompTransactions& transactions_;
  std::unordered_set<ConsumerNumber> cumulative_;
  // The unsettled deliveries of such consumers, oldest first. No list is empty.
  std::unordered_map<ConsumerNumber, std::deque<Tags>> unsettled_;
};

}  // namespace coney
