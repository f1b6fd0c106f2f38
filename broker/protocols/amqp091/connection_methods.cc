#include "broker/client/secret_update.h"
#include "broker/protocols/amqp091/connection.h"

// Class connection once it is open, and the opening of channels.

namespace coney {
namespace {

amqp::MethodId method_id(std::string_view payload) {
  amqp::Decoder decoder(payload);
  amqp::MethodId id;
  id.class_id = decoder.u16();
  id.method_id = decoder.u16();
  return id;
}

}  // namespace

// Methods that change the topology and need not know what exists.
bool Connection::may_join_commands(const amqp::Frame& frame) {
  if (static_cast<amqp::FrameType>(frame.type) != amqp::FrameType::kMethod) return false;
  const Channel* channel = find_channel(frame.channel);
  if (!channel || channel->closing() || frame.payload.size() < 4) return false;
  switch (method_id(frame.payload).packed()) {
    case amqp::ExchangeDeclare::kMethod.id.packed():
    case amqp::ExchangeDelete::kMethod.id.packed():
    case amqp::ExchangeBind::kMethod.id.packed():
    case amqp::ExchangeUnbind::kMethod.id.packed():
    case amqp::QueueDeclare::kMethod.id.packed():
    case amqp::QueueBind::kMethod.id.packed():
    case amqp::QueueUnbind::kMethod.id.packed():
      return true;
    default:
      return false;
  }
}

// A close must not overtake the publishes and acks that are held for any channel.
bool Connection::waits_for_suspended_channel(const amqp::Frame& frame) {
  if (frame.channel != 0) return requests().awaited().is_suspended(frame.channel);
  return frame.payload.size() >= 4 && method_id(frame.payload) == amqp::ConnectionClose::kMethod.id;
}

void Connection::handle_connection_method(const amqp::Frame& frame) {
  const amqp::MethodId id = method_id(frame.payload);
  if (id == amqp::ConnectionClose::kMethod.id) return take_close(frame.payload.substr(4));
  if (id == amqp::ConnectionUpdateSecret::kMethod.id) return take_secret(frame.payload.substr(4));
  if (!amqp::find_method(id)) return refuse_unknown_method(id);
  refuse(ReplyCode::kChannelError, "unexpected method in connection state running", id);
}

void Connection::take_close(std::string_view arguments) {
  const auto decoded = amqp::decode_arguments<amqp::ConnectionClose>(arguments);
  if (!decoded) return close(undecodable(decoded.error(), amqp::ConnectionClose::kMethod));
  close_by_client([this] { send_method(*this, 0, amqp::ConnectionCloseOk{}); });
}

void Connection::take_secret(std::string_view arguments) {
  using Method = amqp::ConnectionUpdateSecret;
  const auto decoded = amqp::decode_arguments<Method>(arguments);
  if (!decoded) return close(undecodable(decoded.error(), Method::kMethod));
  update_secret(*this, changeable_identity(), std::string(decoded->new_secret),
                [this](std::optional<ProtocolError> error) {
                  if (error) return refuse(error->code, std::move(error->text), Method::kMethod.id);
                  send_method(*this, 0, amqp::ConnectionUpdateSecretOk{});
                });
}

void Connection::refuse(ReplyCode code, std::string text, amqp::MethodId method) {
  close({.code = code, .text = std::move(text), .closes_connection = true, .method = method});
}

void Connection::refuse_unknown_method(amqp::MethodId id) {
  refuse(ReplyCode::kCommandInvalid, "unimplemented method", id);
}

// A close of the client that has met ours is answered, as by RabbitMQ; its own close-ok may come
// yet.
void Connection::handle_method_while_closing(std::string_view payload) {
  const amqp::MethodId id = method_id(payload);
  if (id == amqp::ConnectionCloseOk::kMethod.id) return finish();
  if (id == amqp::ConnectionClose::kMethod.id) send_method(*this, 0, amqp::ConnectionCloseOk{});
}

void Connection::handle_channel_frame(const amqp::Frame& frame) {
  const auto type = static_cast<amqp::FrameType>(frame.type);
  Channel* channel = find_channel(frame.channel);
  if (type == amqp::FrameType::kMethod) return handle_channel_method(channel, frame);
  if (!channel) {
    return refuse(ReplyCode::kUnexpectedFrame,
                  "expected method frame, got non method frame instead");
  }
  if (channel->closing()) return;
  if (type != amqp::FrameType::kHeader) return channel->on_body(frame.payload);
  if (!flow().has_alarm()) [[likely]]
    return channel->on_header(frame.payload);
  // Nothing of the message is taken before the alarm is over.
  blocked_header_.emplace(frame.channel, frame.payload);
  block();
}

// `channel` is null when it is not open.
void Connection::handle_channel_method(Channel* channel, const amqp::Frame& frame) {
  const amqp::MethodId id = method_id(frame.payload);
  const bool opens = id == amqp::ChannelOpen::kMethod.id;
  if (id.class_id == 10) return refuse_unknown_method(id);
  if (!channel) {
    if (opens) return open_channel(frame.channel);
    if (!amqp::find_method(id)) return refuse_unknown_method(id);
    return refuse(ReplyCode::kChannelError, "expected 'channel.open'", id);
  }
  if (opens) {
    return refuse(ReplyCode::kChannelError, "second 'channel.open' seen", id);
  }
  if (!channel->closing()) return channel->on_method(frame.payload);
  if (id == amqp::ChannelCloseOk::kMethod.id) return channels().remove(frame.channel);
  // A close of the client that has met ours: its close-ok is on the way.
  if (id == amqp::ChannelClose::kMethod.id)
    send_method(*this, frame.channel, amqp::ChannelCloseOk{});
}

void Connection::open_channel(ChannelNumber number) {
  const std::uint16_t most = identity().channel_max;
  if (most != 0 && channels().size() >= most) {
    return refuse(ReplyCode::kNotAllowed,
                  "number of channels opened (" + std::to_string(channels().size()) +
                      ") has reached the negotiated channel_max (" + std::to_string(most) + ")",
                  amqp::ChannelOpen::kMethod.id);
  }
  if (auto error = channels().count_one_more()) return close(std::move(*error));
  channels().add(std::make_unique<Channel>(*this, number));
  send_method(*this, number, amqp::ChannelOpenOk{});
}

}  // namespace coney
