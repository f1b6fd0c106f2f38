#pragma once
// Encodes the MESSAGE frames of STOMP. Properties become headers as in RabbitMQ, and so do the
// headers of AMQP 0-9-1 that are texts or integers. No header of a message can take the place of
// one that the broker writes. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/model/message/message.h"

namespace coney {

// The consumer tag of a subscription with this id, or else of one without an id.
std::string stomp_consumer_tag(std::optional<std::string_view> id, std::string_view destination);
// Returns nullopt for a subscription without an id.
std::optional<std::string_view> stomp_subscription_id(std::string_view consumer_tag);

// The header message-id is "CONSUMER TAG@@SESSION@@DELIVERY TAG".
struct StompMessageId {
  std::string_view consumer_tag, session;
  DeliveryTag tag = 0;
};
std::optional<StompMessageId> parse_stomp_message_id(std::string_view text);

// The bytes that all frames of a subscription share.
std::string message_frame_prefix(std::string_view consumer_tag, std::string_view session);

struct StompDelivery {
  std::string_view prefix;
  std::string_view topic_exchange;
  DeliveryTag tag = 0;
  bool redelivered = false;
  bool has_ack_header = false;
};

// Stores the frame up to its body, and returns the end. `content_header` is the message's own or
// takes its place.
char* store_message_head(char* to, const StompDelivery& delivery, const Message& message,
                         std::string_view content_header);
// The room that this needs. No escape and no integer's text more than triples the size of a field.
inline std::size_t room_for_message_head(const StompDelivery& delivery, const Message& message,
                                         std::string_view content_header) {
  constexpr std::size_t kNamesAndNumbers = 400;  // Of all headers that the broker may write.
  return kNamesAndNumbers + 2 * delivery.prefix.size() +
         3 * (message.routing().size() + content_header.size());
}

}  // namespace coney
