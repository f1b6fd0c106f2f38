#include "tests/client/protocol.h"

#include <stdexcept>
#include <utility>

namespace coney::client {
namespace {

std::uint32_t id_of(const amqp::Frame& frame) {
  return amqp::wire::load<std::uint32_t>(frame.payload.data());
}

template <typename Method>
std::optional<Method> decode_if(const amqp::Frame& frame) {
  if (id_of(frame) != Method::kMethod.id.packed()) return std::nullopt;
  const auto decoded = amqp::decode_arguments<Method>(frame.payload.substr(4));
  if (!decoded) throw std::runtime_error(std::string(Method::kMethod.name) + " cannot be read");
  return *decoded;
}

}  // namespace

Protocol::Protocol(Login login)
    : login_(std::make_unique<const Login>(std::move(login))),
      handshake_(*login_),
      output_(amqp::kProtocolHeader) {}

void Protocol::begin_publish(const amqp::BasicPublish& method, const amqp::PropertyList& properties,
                             std::size_t body_size) {
  send(1, method);
  std::string header;
  amqp::encode_content_header(header, body_size, properties);
  amqp::append_frame(output_, amqp::FrameType::kHeader, 1, header);
}

void Protocol::begin_publish(const amqp::BasicPublish& method, std::string_view properties,
                             std::size_t body_size) {
  send(1, method);
  std::string header;
  amqp::encode_content_header(header, body_size, {});
  header.resize(amqp::kContentHeaderSize);
  amqp::append_frame(output_, amqp::FrameType::kHeader, 1, header.append(properties));
}

void Protocol::end_publish(std::string_view body) {
  amqp::append_body_frames(output_, 1, body, handshake_.frame_max());
}

void Protocol::receive(std::string_view bytes) {
  input_.erase(0, std::exchange(taken_, 0));
  input_.append(bytes);
}

bool Protocol::take_frame(Handler& handler) {
  const amqp::FrameRead read = amqp::read_frame(unread(), handshake_.frame_max());
  if (read.status == amqp::FrameStatus::kNeedMore) return false;
  if (read.status != amqp::FrameStatus::kFrame) {
    throw std::runtime_error("the server does not speak AMQP 0-9-1");
  }
  taken_ += read.consumed;
  const auto type = static_cast<amqp::FrameType>(read.frame.type);
  if (type == amqp::FrameType::kMethod) {
    take_method(read.frame, handler);
  } else if (type != amqp::FrameType::kHeartbeat) {
    take_content(read.frame, handler);
  }
  return true;
}

void Protocol::take_method(const amqp::Frame& frame, Handler& handler) {
  using enum Message::Kind;
  if (frame.payload.size() < 4) throw std::runtime_error("a method frame is too short");
  if (take_close(frame, handler)) return;
  if (const auto blocked = decode_if<amqp::ConnectionBlocked>(frame)) {
    handler.on_alarm(blocked->reason);
  } else if (decode_if<amqp::ConnectionUnblocked>(frame)) {
    handler.on_alarm(std::nullopt);
  } else if (!is_open_) {
    const Handshake::State state = handshake_.on_frame(frame, output_);
    if (state == Handshake::State::kFailed) throw std::runtime_error(handshake_.error());
    is_open_ = state == Handshake::State::kOpen;
  } else if (const auto sent = decode_if<amqp::BasicDeliver>(frame)) {
    message_ = {kDelivered, sent->delivery_tag, sent->redelivered, std::string(sent->consumer_tag),
                std::string(sent->routing_key)};
  } else if (const auto got = decode_if<amqp::BasicGetOk>(frame)) {
    message_ = {kGot, got->delivery_tag, got->redelivered, {}, std::string(got->routing_key)};
  } else if (decode_if<amqp::BasicReturn>(frame)) {
    message_ = Message{kReturned};
  } else if (const auto ack = decode_if<amqp::BasicAck>(frame)) {
    handler.on_confirm(ack->delivery_tag, ack->multiple, true);
  } else if (const auto nack = decode_if<amqp::BasicNack>(frame)) {
    handler.on_confirm(nack->delivery_tag, nack->multiple, false);
  } else if (const auto cancel = decode_if<amqp::BasicCancel>(frame)) {
    handler.on_cancel(cancel->consumer_tag);
  } else {
    handler.on_answer(frame.channel, id_of(frame), frame.payload.substr(4));
  }
}

bool Protocol::take_close(const amqp::Frame& frame, Handler& handler) {
  if (const auto channel = decode_if<amqp::ChannelClose>(frame)) {
    send(frame.channel, amqp::ChannelCloseOk{});
    handler.on_close({true, channel->reply_code, std::string(channel->reply_text), frame.channel});
    return true;
  }
  const auto connection = decode_if<amqp::ConnectionClose>(frame);
  if (!connection) return false;
  send(0, amqp::ConnectionCloseOk{});
  handler.on_close({false, connection->reply_code, std::string(connection->reply_text)});
  return true;
}

void Protocol::take_content(const amqp::Frame& frame, Handler& handler) {
  if (!message_) throw std::runtime_error("content has come without a method");
  if (static_cast<amqp::FrameType>(frame.type) == amqp::FrameType::kHeader) {
    const amqp::ContentHeader header = amqp::decode_content_header(frame.payload).value();
    body_size_ = header.body_size;
    message_->properties = header.properties;
  } else {
    message_->body += frame.payload;
  }
  if (message_->body.size() < body_size_) return;
  handler.on_message(*std::exchange(message_, std::nullopt));
}

}  // namespace coney::client
