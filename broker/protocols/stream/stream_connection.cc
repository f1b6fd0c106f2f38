#include "broker/protocols/stream/stream_connection.h"

#include <fmt/format.h>

#include "broker/client/connection_limits.h"
#include "broker/protocols/stream/make_stream_connection.h"
#include "broker/protocols/stream/opening.h"
#include "broker/protocols/stream/renewal.h"
#include "broker/protocols/stream/stream_channel.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {

StreamConnection::StreamConnection(Shard& shard, ConnectionId id,
                                   std::unique_ptr<Transport> transport,
                                   const SocketAddress& client, const SocketAddress& server,
                                   const std::string& listener)
    : ClientConnection(ClientProtocol::kStream, shard, id, std::move(transport), client, server,
                       listener) {}

StreamConnection::~StreamConnection() = default;

StreamChannel* StreamConnection::channel() {
  if (state() != State::kRunning) return nullptr;
  return static_cast<StreamChannel*>(channels().find(StreamChannel::kNumber));
}

// ---- opening ----

void StreamConnection::begin() {
  limit_time(shard().config().stream.handshake_step_timeout);
  opening_ = std::make_unique<Opening>(
      *this, admission_environment(), changeable_identity(), [this](Opening::Progress progress) {
        constexpr std::chrono::seconds kLastWrite{5};
        if (progress == Opening::Progress::kStep)
          return limit_time(shard().config().stream.handshake_step_timeout);
        opening_.reset();
        if (progress == Opening::Progress::kOpen) return begin_running();
        limit_time(kLastWrite);
        finish();
      });
}

// The broker sends heartbeats twice as often as agreed, and lets the client miss two. The channel
// is not the client's, so it does not count against the user's limit.
void StreamConnection::begin_running() {
  const std::chrono::milliseconds interval = std::chrono::seconds(identity().heartbeat);
  open(interval.count() == 0 ? Heartbeats{} : Heartbeats{interval * 5 / 2, interval / 2});
  channels().add(std::make_unique<StreamChannel>(*this, transport().peer_identity() != nullptr));
}

// ---- reading ----

// A frame is read whole before it is handled, so even "no limit" needs one.
std::uint32_t StreamConnection::frame_limit() const {
  constexpr std::uint64_t kBeyondMessage = 16 << 20;
  const Config& config = shard().config();
  const bool is_stranger = opening_ && !opening_->has_logged_in();
  const std::uint32_t limit = is_stranger ? config.stream.initial_frame_max : identity().frame_max;
  if (limit != 0) return limit;
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(config.max_message_size + kBeyondMessage, UINT32_MAX));
}

std::size_t StreamConnection::take(std::string_view bytes) {
  if (!bytes.empty() && !std::exchange(has_spoken_, true)) log_acceptance();
  std::string_view left = bytes;
  do {
    if (StreamChannel* open = channel()) open->watch().review();
  } while (may_parse() && !is_leaving_ && take_next(left));
  if (StreamChannel* open = channel()) open->end_batch();
  return is_leaving_ ? bytes.size() : bytes.size() - left.size();
}

// Handles one frame, and removes it from `bytes`. Returns false if it could not.
bool StreamConnection::take_next(std::string_view& bytes) {
  const FrameRead read = read_frame(bytes, frame_limit());
  if (read.status == FrameRead::Status::kIncomplete) return false;
  if (state() == State::kClosing) [[unlikely]] {
    if (read.status != FrameRead::Status::kWhole || read.frame.key == answer_to(Key::kClose))
      finish();
    bytes.remove_prefix(std::min(read.size, bytes.size()));
    return true;
  }
  if (read.status == FrameRead::Status::kTooLarge) [[unlikely]] {
    refuse_frame(Code::kFrameTooLarge,
                 fmt::format("frame size ({} bytes) > maximum frame size ({} bytes)", read.size - 4,
                             frame_limit()));
    return false;
  }
  if (opening_) [[unlikely]] {
    opening_->take(read.frame);  // A frame that is too small has no key.
  } else if (StreamChannel& open = *channel(); !may_handle(open, read.frame)) {
    return false;
  } else if (!handle(open, read.frame)) [[unlikely]] {
    refuse_frame(Code::kUnknownFrame,
                 fmt::format("the frame with key {:#x} and version {} is unknown or malformed",
                             static_cast<unsigned>(read.frame.key), read.frame.version));
  }
  bytes.remove_prefix(std::min(read.size, bytes.size()));
  return true;
}

// If it returns false, parsing has stopped and goes on later.
bool StreamConnection::may_handle(StreamChannel& channel, const Frame& frame) {
  if (!requests().empty() && !channel.may_overtake(frame) &&
      requests().waits_for_earlier_requests())
    return false;
  if (frame.key == Key::kPublish && flow().has_alarm() &&
      (is_over_quota() || shard().has_disk_alarm())) [[unlikely]] {
    block();
    return false;
  }
  if (channel.has_room_for(frame)) [[likely]]
    return true;
  hold_input();
  return false;
}

// Returns false if the frame is unknown or malformed.
bool StreamConnection::handle(StreamChannel& channel, const Frame& frame) {
  if (frame.key == Key::kSaslHandshake) return renew<SaslHandshake>(channel, frame);
  if (frame.key == Key::kSaslAuthenticate) return renew<SaslAuthenticate>(channel, frame);
  if (frame.key != Key::kClose) return channel.handle(frame);
  const std::optional<Close> request = decode<Close>(frame);
  if (!request) return false;
  is_leaving_ = true;
  channel.end_batch();
  close_by_client([this, id = request->correlation] { Wire(*this).send(Answer<Key::kClose>{id}); },
                  FirstToEnd::kBroker);
  return true;
}

template <typename Command>
bool StreamConnection::renew(StreamChannel& channel, const Frame& frame) {
  const std::optional<Command> request = decode<Command>(frame);
  if (!request) return false;
  channel.end_batch();
  if (!renewal_) {
    renewal_ = std::make_unique<Renewal>(
        admission_environment(), changeable_identity(), channel,
        [this] { close(connection_error(ReplyCode::kNotAllowed, "the new secret is refused")); });
  }
  renewal_->take(*request);
  return true;
}

// ---- events ----

// A memory alarm blocks no connection; see Publishers::may_publish().
bool StreamConnection::stops_publishers() {
  release_input();
  return !flow().alarm_reason().empty() && !flow().has_disk_alarm() && !is_over_quota();
}

bool StreamConnection::takes_own_answer(QueueAnswerMail& mail) {
  if (mail.channel < BackgroundCalls::kFirstNumber) return false;
  if (StreamChannel* open = channel()) open->take_answer(mail);
  return true;
}

void StreamConnection::on_output_room() {
  if (StreamChannel* open = channel()) open->deliver();
  release_input();
}

void StreamConnection::on_stream_deleted() {
  if (StreamChannel* open = channel()) open->flush_later();
}

void StreamConnection::send_heartbeat() {
  Wire(*this).send(Heartbeat{});
}

// ---- closing ----

void StreamConnection::refuse_frame(Code code, std::string reason) {
  if (opening_) {
    Wire(*this).count(code);
    return opening_->refuse(reason);
  }
  channel()->end_batch();
  close_code_ = code;
  close(connection_error(ReplyCode::kFrameError, std::move(reason)));
}

// A client that loses the socket before it has answered takes that for a failure of the network.
// But its answer cannot be found behind a frame that is too large.
void StreamConnection::send_close(const ProtocolError& /*error*/) {
  constexpr std::chrono::seconds kUntilAnswer{2};
  if (close_code_ == Code::kUnknownFrame) {
    Wire(*this).send(Close{1, Code::kUnknownFrame, "unknown frame"});
    return limit_time(kUntilAnswer);
  }
  if (close_code_) Wire(*this).send(Close{1, *close_code_, "frame too large"});
  finish();
}

}  // namespace coney::stream_protocol

namespace coney {

std::unique_ptr<ShardClient> make_stream_connection(Shard& shard, ConnectionId id,
                                                    std::unique_ptr<Transport> transport,
                                                    const SocketAddress& client,
                                                    const SocketAddress& server,
                                                    const std::string& listener) {
  return std::make_unique<stream_protocol::StreamConnection>(shard, id, std::move(transport),
                                                             client, server, listener);
}

}  // namespace coney
