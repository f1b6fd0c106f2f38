#pragma once
// What a protocol encodes for the client of one channel, apart from the answers to its requests.
// Each call appends to the connection's output. Used on the connection's shard.

#include <span>
#include <string>
#include <string_view>

#include "broker/ids.h"
#include "broker/message/message.h"

namespace coney {

struct Consumer;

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

 protected:
  ChannelOutput() = default;
  ~ChannelOutput() = default;
};

}  // namespace coney
