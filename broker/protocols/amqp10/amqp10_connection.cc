#include "broker/protocols/amqp10/amqp10_connection.h"

#include <fmt/format.h>

#include "broker/base/log/log.h"
#include "broker/client/connection_limits.h"
#include "broker/client/secret_update.h"
#include "broker/protocols/amqp10/make_amqp10_connection.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/topology/cluster_name.h"

namespace coney {

namespace condition = amqp10::condition;

Amqp10Connection::Amqp10Connection(Shard& shard, ConnectionId id,
                                   std::unique_ptr<Transport> transport,
                                   const SocketAddress& client, const SocketAddress& server,
                                   const std::string& listener)
    : ClientConnection(ClientProtocol::kAmqp10, shard, id, std::move(transport), client, server,
                       listener) {}

Amqp10Connection::~Amqp10Connection() {
  uncount_bytes_in_alarm();
}

bool Amqp10Connection::may_move() const {
  return ClientConnection::may_move() && shard_pin_.use_count() == 1;
}

// ---- opening ----

void Amqp10Connection::begin() {
  log_acceptance();
  opening_ = std::make_unique<Amqp10Opening>(
      Amqp10Opening::Environment{admission_environment(),
                                 cluster_name(shard().catalog(), shard().config()),
                                 std::bind_front(&Amqp10Connection::take_step, this)},
      changeable_identity());
}

void Amqp10Connection::take_step(const Amqp10Opening::Step& step) {
  using Next = Amqp10Opening::Step::Next;
  write(step.out);
  if (step.next == Next::kMore) return;
  client_frame_size_ = opening_->client_frame_size();
  const std::chrono::milliseconds idle_time(opening_->client_idle_time());
  opening_.reset();
  if (step.next == Next::kClose) return close_with(step.error);
  if (step.next == Next::kDrop) {
    log::warning(log::Category::kConnection, "connection {}: {}", identity().title(),
                 step.error.description);
    return finish();
  }
  Heartbeats limits;
  if (identity().heartbeat != 0) limits.from_client = std::chrono::seconds(identity().heartbeat);
  if (idle_time.count() != 0) limits.to_client = idle_time / 2;
  open(limits);
}

// ---- reading ----

std::size_t Amqp10Connection::take(std::string_view bytes) {
  if (!held_frames_.empty()) [[unlikely]]
    take_held_frames();
  std::string_view left = bytes;
  while (!left.empty() && may_parse()) {
    const std::size_t taken = take_one(left);
    if (taken == 0) break;
    left.remove_prefix(taken);
  }
  end_batch();
  return bytes.size() - left.size();
}

// Handles what stands first, and returns its size. Returns 0 if it is incomplete or has to wait.
std::size_t Amqp10Connection::take_one(std::string_view bytes) {
  if (opening_ && opening_->awaits_header()) [[unlikely]] {
    if (bytes.size() < amqp10::kSaslHeader.size()) return 0;
    opening_->take_header(bytes.substr(0, amqp10::kSaslHeader.size()));
    return amqp10::kSaslHeader.size();
  }
  const std::uint32_t limit =
      std::max(opening_ ? shard().config().initial_frame_max : identity().frame_max,
               amqp10::kMinMaxFrameSize);
  const amqp10::FrameRead read = amqp10::read_frame(bytes, limit);
  if (read.status == amqp10::FrameStatus::kNeedMore) return 0;
  if (read.status != amqp10::FrameStatus::kFrame) [[unlikely]] {
    refuse_bytes(read, limit);
    return bytes.size();
  }
  if (!opening_) return take_frame(read.frame) ? read.size : 0;
  opening_->take(read.frame);
  return read.size;
}

// No later frame can be found, so the client's close is not awaited.
void Amqp10Connection::refuse_bytes(const amqp10::FrameRead& read, std::uint32_t limit) {
  Amqp10Error error{condition::kFramingError, "the data offset of a frame lies outside the frame"};
  if (read.status == amqp10::FrameStatus::kTooLarge) {
    error.description =
        fmt::format("frame size ({} bytes) > maximum frame size ({} bytes)", read.size, limit);
  }
  opening_ ? opening_->refuse(std::move(error)) : close_with(std::move(error));
  finish();
}

// Returns false if the frame has to be read again later.
bool Amqp10Connection::take_frame(const amqp10::Frame& frame) {
  if (frame.body.empty()) return true;
  const auto body =
      frame.type == amqp10::kAmqpFrame ? amqp10::split_body(frame.body) : std::nullopt;
  if (state() == State::kClosing) [[unlikely]] {
    if (body && body->performative == amqp10::Close::kDescriptor.number) finish();
    return true;
  }
  if (!body) [[unlikely]] {
    close_with({condition::kDecodeError, "a frame has no valid performative"});
    return true;
  }
  if (requests().waits_for_commands()) [[unlikely]]
    return false;
  if (requests().awaited().has_suspended()) [[unlikely]] {
    const bool is_close = body->performative == amqp10::Close::kDescriptor.number;
    const ChannelNumber number = is_close ? 0 : Amqp10Session::number_of(frame.channel);
    if (is_close || requests().awaited().is_suspended(number))
      return held_frames_.hold({frame.type, number, frame.body}, requests().awaited());
  }
  if (body->performative == amqp10::Transfer::kDescriptor.number && !admits_transfer(frame))
    return false;
  handle(frame.channel, *body);
  return true;
}

void Amqp10Connection::take_held_frames() {
  held_frames_.resume(
      requests().awaited(), [this] { return may_parse(); },
      [this](const amqp::Frame& frame) {
        return take_frame({frame.type, Amqp10Session::channel_of(frame.channel), frame.payload});
      });
}

// ---- alarms ----

bool Amqp10Connection::stops_publishers() {
  const bool is_stopped = !flow().alarm_reason().empty();
  if (!is_stopped) uncount_bytes_in_alarm();
  channels().visit([is_stopped](ClientChannel& channel) {
    if (!channel.closing()) static_cast<Amqp10Session&>(channel).wire().stop_transfers(is_stopped);
  });
  return true;
}

bool Amqp10Connection::admits_transfer(const amqp10::Frame& frame) {
  if (flow().alarm_reason().empty()) [[likely]]
    return true;
  // A transfer that will be dropped must not use up the room of other connections.
  Amqp10Session* session = find_session(frame.channel);
  if (!session || session->closing() || !session->wire().expects_transfer()) return true;
  const std::size_t size = frame.body.size();
  if (!shard().server().limits->add_bytes_in_alarm(size)) {
    block();
    return false;
  }
  bytes_in_alarm_ += size;
  return true;
}

// The messages stay when the connection ends, so they count as long as this node's alarm lasts.
// Another node's alarm holds them back by itself; see GroupLinks::lets_pass_alarm().
void Amqp10Connection::uncount_bytes_in_alarm() {
  if (bytes_in_alarm_ == 0) return;
  shard().run_after_alarm(
      [limits = shard().server().limits, bytes = std::exchange(bytes_in_alarm_, 0)] {
        limits->remove_bytes_in_alarm(bytes);
      });
}

// ---- sessions ----

void Amqp10Connection::handle(std::uint16_t channel, const amqp10::FrameBody& body) {
  if (batching_ != channel) end_batch();
  if (body.performative == amqp10::Close::kDescriptor.number) return take_close(body.fields);
  if (channel > identity().channel_max) {
    return close_with({condition::kFramingError,
                       fmt::format("channel number ({}) exceeds maximum channel number ({}); see "
                                   "session_max_per_connection",
                                   channel, identity().channel_max)});
  }
  if (body.performative == amqp10::Begin::kDescriptor.number)
    return begin_session(channel, body.fields);
  Amqp10Session* session = find_session(channel);
  if (!session) {
    return close_with(
        {condition::kIllegalState, fmt::format("no session has begun on channel {}", channel)});
  }
  batching_ = channel;
  if (!session->take(body))
    close_with({condition::kDecodeError, "a performative is unknown, misplaced or malformed"});
}

void Amqp10Connection::end_batch() {
  const std::optional<std::uint16_t> channel = std::exchange(batching_, std::nullopt);
  if (Amqp10Session* session = channel ? find_session(*channel) : nullptr) session->end_batch();
}

void Amqp10Connection::begin_session(std::uint16_t channel, const amqp10::Value& fields) {
  amqp10::Begin begin;
  if (!amqp10::decode_fields(fields, begin))
    return close_with({condition::kDecodeError, "a begin frame is malformed"});
  if (const Amqp10Session* before = find_session(channel)) {
    if (!before->closing()) {
      return close_with(
          {condition::kIllegalState, fmt::format("channel {} has a session already", channel)});
    }
    channels().remove(before->number());  // The client has not answered the broker's end.
  }
  if (auto error = channels().count_one_more())
    return close_with({condition::kResourceLimitExceeded, std::move(error->text)});
  const auto renew_token = std::bind_front(&Amqp10Connection::renew_token, this);
  channels().add(std::make_unique<Amqp10Session>(
      *this, Amqp10Session::Start{channel, begin, client_frame_size_, renew_token, shard_pin_}));
}

// The sessions end after the answer, which may be sent on one of them.
void Amqp10Connection::renew_token(std::string token,
                                   const std::function<void(std::optional<ProtocolError>)>& then) {
  update_secret(*this, changeable_identity(), std::move(token),
                [this, then](const std::optional<ProtocolError>& error) {
                  then(error);
                  if (error) return;
                  channels().visit([](ClientChannel& channel) {
                    static_cast<Amqp10Session&>(channel).check_rights();
                  });
                });
}

// ---- closing ----

void Amqp10Connection::take_close(const amqp10::Value& fields) {
  amqp10::Close close;
  if (amqp10::decode_fields(fields, close) && close.error) {
    log::warning(log::Category::kConnection, "connection {}: the client closes with {}: {}",
                 identity().title(), quoted_in_error(close.error->condition),
                 quoted_in_error(close.error->description.value_or("")));
  }
  end_batch();
  close_by_client([this] { write_close(std::nullopt); }, FirstToEnd::kBroker);
}

void Amqp10Connection::close_with(Amqp10Error error) {
  end_batch();
  own_error_ = std::move(error);
  close(to_connection_error(*own_error_));
}

void Amqp10Connection::send_close(const ProtocolError& error) {
  write_close(own_error_ ? *own_error_ : to_amqp10_error(error));
}

void Amqp10Connection::send_timeout() {
  if (state() != State::kRunning) return;
  write_close(Amqp10Error{condition::kResourceLimitExceeded,
                          fmt::format("no frame has arrived for {} s", identity().heartbeat)});
}

void Amqp10Connection::send_channel_close(ChannelNumber channel, const ProtocolError& error) {
  static_cast<Amqp10Session*>(channels().find(channel))->send_end(to_amqp10_error(error));
}

void Amqp10Connection::write_close(const std::optional<Amqp10Error>& error) {
  std::string frame;
  amqp10::Close close;
  if (error) close.error = error->on_wire(client_frame_size_);
  amqp10::append_frame(frame, 0, close);
  write(frame);
}

void Amqp10Connection::write(std::string_view bytes) {
  output().append(bytes);
  output_changed();
}

std::unique_ptr<ClientConnection> make_amqp10_connection(Shard& shard, ConnectionId id,
                                                         std::unique_ptr<Transport> transport,
                                                         const SocketAddress& client,
                                                         const SocketAddress& server,
                                                         const std::string& listener) {
  return std::make_unique<Amqp10Connection>(shard, id, std::move(transport), client, server,
                                            listener);
}

}  // namespace coney
