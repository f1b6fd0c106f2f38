#include "broker/bridge/move/stream_session.h"

#include "broker/bridge/amqp10_payload.h"
#include "broker/bridge/move/move_order.h"

namespace coney::moving {
namespace {

namespace wire = stream_protocol;

constexpr std::chrono::seconds kHeartbeat{10};

std::string refusal_text(wire::Code code) {
  switch (code) {
    case wire::Code::kAuthenticationFailure:
    case wire::Code::kLoopbackOnly:
      return "the server has refused the login";
    case wire::Code::kVhostAccessFailure:
    case wire::Code::kAccessRefused:
      return "the user may not read the stream";
    case wire::Code::kStreamDoesNotExist:
      return "the stream does not exist";
    case wire::Code::kStreamNotAvailable:
      return "this node has no running replica of the stream";
    default:
      return "the server has answered with code " + std::to_string(static_cast<int>(code));
  }
}

}  // namespace

StreamSession::StreamSession(AmqpUri uri, std::uint64_t from, SessionListener& listener)
    : BridgeSession(std::move(uri), listener), from_(from) {
  request(wire::PeerProperties{0, {{"product", "Coney"}, {"connection_name", kConnectionName}}});
}

BridgeSession::Heartbeats StreamSession::heartbeats() const {
  return is_open_ ? Heartbeats{kHeartbeat / 2, 3 * kHeartbeat} : Heartbeats{};
}

void StreamSession::close() {
  is_open_ ? request(wire::Close{}) : fail("closed");
}

void StreamSession::consume(const BridgeRoute& route, std::uint64_t most) {
  if (std::exchange(has_subscribed_, true)) return;
  request(wire::Subscribe{.stream = route.queue,
                          .start = {wire::OffsetSpec::Kind::kOffset, from_},
                          .credit = static_cast<std::uint16_t>(most),
                          .properties = {{"chunk_selector", "all"}}});
}

std::size_t StreamSession::receive(std::string_view bytes) {
  std::size_t taken = 0;
  while (error_.empty()) {
    const wire::FrameRead read =
        wire::read_frame(bytes.substr(taken), is_open_ ? kLargestBridgedMessage : UINT16_MAX);
    if (read.status == wire::FrameRead::Status::kIncomplete) break;
    if (read.status == wire::FrameRead::Status::kWhole) {
      take(read.frame);
      taken += read.size;
    } else {
      fail("the server does not speak the stream protocol");
    }
  }
  return taken;
}

void StreamSession::take(const wire::Frame& frame) {
  using wire::Key;
  if (frame.key == Key::kHeartbeat) return;
  if (frame.key == Key::kDeliver && frame.version == 1 && !frame.fields.empty())
    return listener_.on_delivery(1, false, carry_payload(frame.fields.substr(1)));
  if (const auto tune = wire::decode<wire::Tune>(frame)) {
    send(wire::TuneAnswer{tune->frame_max, kHeartbeat.count()});
    return request(wire::Open{0, uri_.vhost});
  }
  if (frame.key != answer_to(frame.key) || frame.key == answer_to(Key::kCredit) || requests_ == 0)
    return fail("the server has ended the subscription");
  --requests_;
  amqp::Decoder from(frame.fields);
  from.u32();  // The correlation id.
  take_answer(static_cast<Key>(static_cast<std::uint16_t>(frame.key) & INT16_MAX),
              wire::Code{from.u16()});
}

void StreamSession::take_answer(wire::Key request_key, wire::Code code) {
  using wire::Key;
  if (request_key == Key::kMetadata) return;  // Its answer has no code.
  if (code != wire::Code::kOk) return fail(refusal_text(code));
  if (request_key == Key::kPeerProperties) request(wire::SaslHandshake{});
  if (request_key == Key::kSaslHandshake) {
    const std::string response = '\0' + uri_.user + '\0' + uri_.password;
    request(wire::SaslAuthenticate{0, "PLAIN", {response}});
  }
  if (request_key == Key::kOpen) is_open_ = true;
  if (request_key == Key::kClose) fail("closed");
}

}  // namespace coney::moving
