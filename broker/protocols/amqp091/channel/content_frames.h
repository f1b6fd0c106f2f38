#pragma once
// Sends a message to the client of a channel: frames of the method, the content header and the body
// (spec 4.2.6). Used on the connection's shard only.

#include <string>
#include <string_view>

#include "broker/client/client_scope.h"
#include "broker/model/message/message.h"

namespace coney {

// With an encoded method: basic.return, basic.get-ok.
void send_content(ClientScope& client, std::string_view method, const MessageRef& message);

// basic.deliver up to the consumer tag, encoded: the same for all deliveries of a consumer.
std::string delivery_prefix(std::string_view consumer_tag);
// `header`: the content header frame's payload, the message's own or another.
void send_delivery(ClientScope& client, std::string_view prefix, DeliveryTag tag, bool redelivered,
                   const MessageRef& message, std::string_view header);

// The same of several with their own headers; `tag` is the first one's.
void send_deliveries(ClientScope& client, std::string_view prefix, DeliveryTag tag,
                     bool redelivered, std::span<const MessageRef> messages);

}  // namespace coney
