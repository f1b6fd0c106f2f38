#pragma once
// Direct reply-to (RabbitMQ): a client consumes from the pseudo-queue amq.rabbitmq.reply-to and
// publishes requests with that name as reply_to; the server side sees a token instead, which is a
// routing key of the default exchange and leads straight to the requester's channel. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/ids.h"

namespace coney {

inline constexpr std::string_view kDirectReplyQueue = "amq.rabbitmq.reply-to";

struct DirectReplyAddress {
  ConnectionId connection;
  ChannelNumber channel = 0;
  std::uint64_t key = 0;  // random, so that tokens cannot be made up; 0: nobody's
  bool operator==(const DirectReplyAddress&) const = default;
};

// Does the name begin as tokens do?
inline bool is_direct_reply_address(std::string_view name) {
  return name.starts_with(kDirectReplyQueue) &&
         name.substr(kDirectReplyQueue.size()).starts_with('.');
}

// "amq.rabbitmq.reply-to." and two parts of base64. `self`: this node in its cluster, as the others
// know it.
std::string direct_reply_token(const DirectReplyAddress& address, NodeNumber self = {});
// Nothing for text that names no channel. A token whose key alone is malformed has key 0: with
// RabbitMQ it is one of a requester that is gone.
std::optional<DirectReplyAddress> parse_direct_reply_token(std::string_view token,
                                                           NodeNumber self = {});

std::uint64_t random_key();  // never 0

}  // namespace coney
