#pragma once
// What a protocol encodes for the client of one channel, apart from the answers to its requests.
// Each call appends to the connection's output. Used on the connection's shard.

#include <span>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/model/message/message.h"
#include "broker/queue/interfaces/refusal.h"

namespace coney {

struct Consumer;
struct DeliverMail;

class ChannelOutput {
 public:
  // The bytes that all deliveries to a consumer share. They become Consumer::prefix.
  virtual std::string delivery_prefix(std::string_view consumer_tag) const = 0;
  // The messages have consecutive tags, from `first` on.
  virtual void send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                               std::span<const MessageRef> messages) = 0;
  virtual void send_stream_message(const Consumer& consumer, DeliveryTag tag,
                                   const MessageRef& message, QueuePosition offset) = 0;
  // The broker has cancelled the consumer. REQUIRES: ConnectionIdentity::consumer_cancel_notify.
  virtual void send_cancel(const Consumer& consumer) = 0;
  // Publishes count from 1. With `multiple`, all earlier ones are meant, too.
  virtual void send_confirm(PublishSequence sequence, bool multiple, bool accepted) = 0;
  // A mandatory message has reached no queue.
  virtual void send_return(const MessageRef& message) = 0;

  // A queue has refused `count` messages from `first` on. send_confirm() follows for them. The id
  // is not valid if the queue could not be reached.
  virtual void note_refusal(PublishSequence /*first*/, std::uint32_t /*count*/, QueueId /*queue*/,
                            QueueRefusal /*reason*/) {}

  // ---- only for consumers with link credit; see Consumers::allow() ----
  // Takes the place of send_deliveries() and send_stream_message(). The messages have consecutive
  // tags from `first` on, and no headers with their counts. They may be moved out of the mail.
  // Those of a stream have consecutive offsets from DeliverMail::position on.
  virtual void send_on_credit(const Consumer& /*consumer*/, DeliveryTag /*first*/,
                              DeliverMail& /*mail*/) {}
  // Answers Consumers::ask_available(), behind the deliveries that the question has waited for.
  virtual void send_available(const Consumer& /*consumer*/, std::uint64_t /*messages*/) {}
  // The consumer is, or is not, the single active consumer of a quorum queue. This is called after
  // the subscription, and with each change.
  virtual void send_activity(const Consumer& /*consumer*/, bool /*is_active*/) {}
  // Takes the place of send_activity() for a StreamReader with a group. The member is to begin or
  // to stop reading, and may be told so although it is in that state already.
  // Consumers::report_turn() has to follow before this returns.
  virtual void send_turn(const Consumer& /*consumer*/, bool /*is_active*/) {}
  // The consumer timeout has given the delivery back to its queue. The consumer stays, but as in
  // RabbitMQ it gets nothing until Settlements has been called for each such tag.
  virtual void send_timed_out(const Consumer& /*consumer*/, DeliveryTag /*tag*/) {}

 protected:
  ChannelOutput() = default;
  ~ChannelOutput() = default;
};

}  // namespace coney
