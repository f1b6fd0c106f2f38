#include "broker/protocols/amqp091/connection.h"

#include "broker/base/log/log.h"
#include "broker/protocols/amqp091/handshake.h"
#include "broker/protocols/amqp091/make_connection.h"
#include "broker/protocols/amqp10/make_amqp10_connection.h"
#include "broker/topology/cluster_name.h"
#include "protocols/amqp10/frame.h"

// Frames, in both directions.

namespace coney {

Connection::Connection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                       const SocketAddress& client, const SocketAddress& server,
                       const std::string& listener)
    : ClientConnection(ClientProtocol::kAmqp091, shard, id, std::move(transport), client, server,
                       listener) {}

Connection::~Connection() = default;

void Connection::begin() {
  handshake_ = std::make_unique<Handshake>(
      Handshake::Environment{admission_environment(),
                             cluster_name(shard().catalog(), shard().config()),
                             std::bind_front(&Connection::take_outcome, this)},
      changeable_identity());
}

// ---- reading ----

std::size_t Connection::take(std::string_view bytes) {
  if (!held_frames_.empty()) [[unlikely]]
    take_held_frames();
  std::string_view left = bytes;
  while (!left.empty() && may_parse()) {
    auto* last = static_cast<Channel*>(channels().last());
    const bool may_batch = last && !requests().awaited().is_suspended(last->number());
    std::size_t consumed = may_batch ? last->take_batch(left, max_payload()) : 0;
    if (consumed == 0) consumed = take_one(left);
    if (consumed == 0) break;
    left.remove_prefix(consumed);
  }
  return bytes.size() - left.size();
}

// Handles what stands first; returns its size, 0 when it is not complete.
std::size_t Connection::take_one(std::string_view bytes) {
  if (!has_protocol_header_) {
    if (bytes.size() < amqp::kProtocolHeader.size()) return 0;
    if (bytes.starts_with(amqp10::kSaslHeader) || bytes.starts_with(amqp10::kProtocolHeader)) {
      hand_over(make_amqp10_connection, bytes);
      return bytes.size();
    }
    log_acceptance();
    has_protocol_header_ = true;
    std::string out;
    take_outcome(handshake_->on_protocol_header(bytes.substr(0, amqp::kProtocolHeader.size()), out),
                 out);
    return amqp::kProtocolHeader.size();
  }
  const amqp::FrameRead read = amqp::read_frame(bytes, max_payload());
  switch (read.status) {
    case amqp::FrameStatus::kFrame:
      return take_frame(read.frame) ? read.consumed : 0;
    case amqp::FrameStatus::kNeedMore:
      return 0;
    case amqp::FrameStatus::kTooLarge:
    case amqp::FrameStatus::kBadEnd:
      if (requests().waits_for_commands()) return 0;  // Their answers come before the error.
      handle_fault(read);
      return bytes.size();
  }
  return 0;
}

std::uint32_t Connection::max_payload() const {
  if (handshake_) return handshake_->max_payload();
  return identity().frame_max == 0 ? UINT32_MAX - 16 : identity().frame_max;
}

void Connection::handle_fault(const amqp::FrameRead& read) {
  std::string text;
  if (read.status == amqp::FrameStatus::kTooLarge) {
    const std::uint32_t limit = max_payload();
    text = frame_text(read.frame.type, {}) + ": {frame_too_large," + std::to_string(read.size) +
           "," + std::to_string(limit < amqp::kFrameOverhead ? 0 : limit - amqp::kFrameOverhead) +
           "}";
  } else {
    text = frame_text(read.frame.type, read.frame.payload) + ": {invalid_frame_end_marker," +
           std::to_string(read.end) + "}";
  }
  refuse(ReplyCode::kFrameError, std::move(text));
}

// ---- frames ----

// False: put off.
bool Connection::take_frame(const amqp::Frame& frame) {
  if (requests().awaited().has_suspended() && waits_for_suspended_channel(frame)) [[unlikely]]
    return held_frames_.hold(frame, requests().awaited());
  if (requests().has_commands())
    return requests().join_commands(may_join_commands(frame), [&] { handle_frame(frame); });
  handle_frame(frame);
  return true;
}

void Connection::take_held_frames() {
  held_frames_.resume(
      requests().awaited(), [this] { return may_parse(); },
      [this](const amqp::Frame& frame) { return take_frame(frame); });
}

void Connection::handle_frame(const amqp::Frame& frame) {
  if (is_channel_traffic(frame)) [[likely]]
    return handle_channel_frame(frame);
  const auto type = static_cast<amqp::FrameType>(frame.type);
  const bool method = type == amqp::FrameType::kMethod;
  if (state() == State::kClosing) {
    if (method && frame.channel == 0) handle_method_while_closing(frame.payload);
    return;  // everything but close and close-ok is dropped
  }
  const bool heartbeat = type == amqp::FrameType::kHeartbeat && frame.payload.empty();
  if (heartbeat && frame.channel == 0) return;
  const bool known =
      method || type == amqp::FrameType::kHeader || type == amqp::FrameType::kBody || heartbeat;
  if (!known || (method && frame.payload.size() < 4)) {
    return refuse(ReplyCode::kFrameError,
                  frame_text(frame.type, frame.payload) + ": unknown_frame");
  }
  if (heartbeat || (frame.channel == 0 && !method)) {
    return refuse(ReplyCode::kUnexpectedFrame, frame_text(frame.type, frame.payload));
  }
  if (handshake_) {
    if (!method) {
      return refuse(ReplyCode::kUnexpectedFrame, frame_text(frame.type, frame.payload));
    }
    std::string out;
    take_outcome(handshake_->on_method(frame.channel, frame.payload, out), out);
  } else if (frame.channel == 0) {
    handle_connection_method(frame);
  } else {
    handle_channel_frame(frame);
  }
}

void Connection::take_outcome(HandshakeOutcome outcome, const std::string& out) {
  output().append(out);
  output_changed();
  switch (outcome.next) {
    case HandshakeOutcome::Next::kMore:
      return;
    case HandshakeOutcome::Next::kOpen: {
      handshake_.reset();
      const std::chrono::seconds interval(identity().heartbeat);
      return open(interval.count() == 0 ? Heartbeats{} : Heartbeats{2 * interval, interval / 2});
    }
    case HandshakeOutcome::Next::kCloseWithError:
      return refuse(outcome.error.code, std::move(outcome.error.text), outcome.method);
    case HandshakeOutcome::Next::kDrop:
      log::warning(log::Category::kConnection, "connection {}: {}", identity().title(),
                   outcome.reason);
      return finish();
  }
}

// ---- writing ----

void Connection::send_heartbeat() {
  send_frame(*this, amqp::FrameType::kHeartbeat, 0, {});
}

namespace {

template <typename Close>
void send_error(Connection& connection, ChannelNumber channel, const ProtocolError& error) {
  const std::string text = reply_text(error);
  send_method(connection, channel,
              Close{.reply_code = static_cast<std::uint16_t>(error.code),
                    .reply_text = text,
                    .class_id = error.method.class_id,
                    .method_id = error.method.method_id});
}

}  // namespace

void Connection::send_close(const ProtocolError& error) {
  send_error<amqp::ConnectionClose>(*this, 0, error);
  handshake_.reset();
  if (identity().frame_max == 0) changeable_identity().frame_max = shard().config().frame_max;
}

void Connection::send_channel_close(ChannelNumber channel, const ProtocolError& error) {
  send_error<amqp::ChannelClose>(*this, channel, error);
}

void Connection::on_blocked(const std::string& reason) {
  if (identity().connection_blocked && state() == State::kRunning)
    send_method(*this, 0, amqp::ConnectionBlocked{.reason = reason});
}

void Connection::on_unblocked() {
  if (identity().connection_blocked && state() == State::kRunning)
    send_method(*this, 0, amqp::ConnectionUnblocked{});
  if (const auto held = std::exchange(blocked_header_, std::nullopt)) {
    Channel* channel = find_channel(held->first);
    if (channel && !channel->closing()) channel->on_header(held->second);
  }
}

std::unique_ptr<ShardClient> make_connection(Shard& shard, ConnectionId id,
                                             std::unique_ptr<Transport> transport,
                                             const SocketAddress& client,
                                             const SocketAddress& server,
                                             const std::string& listener) {
  return std::make_unique<Connection>(shard, id, std::move(transport), client, server, listener);
}

}  // namespace coney
