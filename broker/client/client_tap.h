#pragma once
// Shows the shard's MessageTap what a client publishes and is sent. Used on the connection's shard.
// REQUIRES: the shard has a tap.

#include <span>
#include <string_view>

#include "broker/client/client_scope.h"
#include "broker/model/trace/message_tap.h"

namespace coney {

struct Consumer;

// Adds the vhost and the client to the step.
[[gnu::cold]] void tap_client(const ClientConnection& connection, ChannelNumber channel,
                              MessageStep step, std::span<const MessageRef> messages,
                              std::string_view consumer = {});
[[gnu::cold]] void tap_published(ClientScope& client, std::span<const MessageRef> messages,
                                 std::span<const QueueId> targets, std::string_view reason = {});
[[gnu::cold]] void tap_delivered(ClientScope& client, const Consumer& consumer,
                                 std::span<const MessageRef> messages, bool redelivered);

}  // namespace coney
