#include "broker/protocols/amqp091/channel/method_frames.h"

#include "amqp/wire.h"

namespace coney {

void send_frame(ClientConnection& connection, amqp::FrameType type, ChannelNumber channel,
                std::string_view payload) {
  OutputBuffer& output = connection.output();
  char* const start = output.reserve(amqp::kFrameHeaderSize);
  *start = static_cast<char>(type);
  char* to = amqp::wire::store(start + 1, channel);
  amqp::wire::store(to, static_cast<std::uint32_t>(payload.size()));
  output.commit(amqp::kFrameHeaderSize);
  output.append(payload);
  output.append(std::string_view("\xCE", 1));
  connection.output_changed();
}

}  // namespace coney
