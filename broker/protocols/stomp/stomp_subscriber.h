#pragma once
// Takes the SUBSCRIBE and UNSUBSCRIBE frames of a STOMP client. A subscription is a consumer, and
// for a topic or an exchange also a queue with a binding. Errors go to the client. Lives in its
// StompChannel, and is used only on the connection's shard.

#include <memory>
#include <string>
#include <unordered_set>

#include "broker/client/client_channel.h"
#include "broker/protocols/stomp/stomp_acknowledger.h"
#include "broker/protocols/stomp/stomp_queues.h"
#include "protocols/stomp/destination.h"

namespace coney {

class StompSubscriber {
 public:
  // The arguments outlive it.
  StompSubscriber(ClientChannel& channel, StompAnswers& answers, StompQueues& queues,
                  StompAcknowledger& acknowledger)
      : channel_(channel), answers_(answers), queues_(queues), acknowledger_(acknowledger) {}

  void subscribe(const stomp::Frame& frame);
  void unsubscribe(const stomp::Frame& frame);
  // The broker has cancelled the consumer. Returns the frame that tells the client.
  std::string cancelled(const Consumer& consumer);

 private:
  struct Request {
    stomp::Destination destination;
    std::string tag;
    std::string ack;
    std::uint16_t prefetch = 0;
    amqp::Table arguments;
    QueueRecord queue;  // Only its name is set if the destination is a queue.
  };
  using Shared = std::shared_ptr<const Request>;

  std::optional<stomp::Error> read(const stomp::Frame& frame, Request& request);
  std::optional<stomp::Error> read_delivery(const stomp::Frame& frame, Request& request);
  BindingRecord binding_of(const Request& request);
  bool may_bind(const Request& request);
  void declare(const Shared& request);
  void bind(const Shared& request);
  void consume(const Shared& request);
  void forget(ConsumerNumber consumer, bool has_lost_messages);
  void delete_durable_queue(const std::string& name);

  ClientChannel& channel_;
  StompAnswers& answers_;
  StompQueues& queues_;
  StompAcknowledger& acknowledger_;
  std::unordered_set<ConsumerNumber> of_topics_;
};

}  // namespace coney
