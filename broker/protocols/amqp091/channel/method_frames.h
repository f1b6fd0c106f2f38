#pragma once
// Appends frames to a connection's output (spec 4.2.3). Used on the connection's shard.

#include <string>
#include <string_view>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "broker/client/client_connection.h"

namespace coney {

void send_frame(ClientConnection& connection, amqp::FrameType type, ChannelNumber channel,
                std::string_view payload);

template <typename Method>
void send_method(ClientConnection& connection, ChannelNumber channel, const Method& method) {
  thread_local std::string payload;
  payload.clear();
  amqp::encode_method(payload, method);
  send_frame(connection, amqp::FrameType::kMethod, channel, payload);
}

}  // namespace coney
