#pragma once
// Takes the SEND frames of a STOMP client, declares the queues that they name, and gives the
// messages to the Router. Neighbours that go to the same queues do so in one batch. Errors go to
// the client. Lives in its StompChannel, and is used only on the connection's shard.

#include <string>

#include "broker/client/client_channel.h"
#include "broker/protocols/stomp/sent_message.h"
#include "broker/protocols/stomp/stomp_queues.h"
#include "broker/protocols/stomp/stomp_transactions.h"
#include "protocols/stomp/destination.h"

namespace coney {

// Returns the frame's destination, or the reason why SEND and SUBSCRIBE cannot use it. The name of
// a queue that is to be declared has no line ends.
std::variant<stomp::Destination, stomp::Error> stomp_destination_of(const stomp::Frame& frame);

class StompSender {
 public:
  // The arguments outlive it.
  StompSender(ClientChannel& channel, StompAnswers& answers, StompQueues& queues,
              StompTransactions& transactions)
      : channel_(channel), answers_(answers), queues_(queues), transactions_(transactions) {}

  void send(const stomp::Frame& frame);

 private:
  using Kept = std::shared_ptr<const stomp::KeptFrame>;

  bool read(const stomp::Frame& frame);
  std::optional<stomp::Error> read_destination(const stomp::Frame& frame);
  bool needs_queue();
  std::optional<std::string_view> temporary_reply_to() const;
  void prepare_reply_queue(const Kept& kept);
  void resume(const Kept& kept);
  void publish(const stomp::Frame& frame);
  void choose_confirm();
  Envelope envelope_of(const stomp::Frame& frame);
  void check_and_publish(const stomp::Frame& frame, const Envelope& envelope);
  void answer();

  ClientChannel& channel_;
  StompAnswers& answers_;
  StompQueues& queues_;
  StompTransactions& transactions_;

  std::string destination_text_;  // Of the last SEND; it is empty if that had no valid one.
  stomp::Destination destination_;
  SentMessage message_;
  bool is_confirmed_ = false;  // The messages of the batch, or the next one, get confirms.
};

}  // namespace coney
