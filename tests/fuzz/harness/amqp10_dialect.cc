// AMQP 1.0. A login ends with the beginning of a session on channel 0.

#include "amqp/wire.h"
#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"
#include "tests/fuzz/harness/conversation.h"

namespace coney::fuzz {
namespace {

constexpr std::uint32_t kAmqp10FrameMax = 512;

std::size_t amqp10_frame_size(std::string_view bytes) {
  const std::size_t header_size = amqp10::kSaslHeader.size();
  if (bytes.starts_with("AMQP")) return bytes.size() < header_size ? 0 : header_size;
  const amqp10::FrameRead read = amqp10::read_frame(bytes, UINT32_MAX);
  return read.status == amqp10::FrameStatus::kFrame ? read.size : 0;
}

std::string mutate_amqp10_frame(std::string_view frame, const Mutate& mutate) {
  std::string changed(frame.substr(0, amqp10::kFrameHeaderSize));
  if (frame.size() == changed.size()) return changed;
  changed += mutate(frame.substr(changed.size()));
  amqp::wire::store(changed.data(), static_cast<std::uint32_t>(changed.size()));
  return changed;
}

std::string amqp10_opening() {
  using namespace std::string_view_literals;
  std::string bytes(amqp10::kSaslHeader);
  amqp10::append_frame(bytes, 0, amqp10::SaslInit{"PLAIN", "\0guest\0guest"sv});
  bytes += amqp10::kProtocolHeader;
  amqp10::append_frame(bytes, 0,
                       amqp10::Open{.container_id = "fuzz", .max_frame_size = kAmqp10FrameMax});
  amqp10::append_frame(bytes, 0, amqp10::Begin{{}, 0, 100, 100});
  return bytes;
}

template <typename... Performatives>
bool is_one_of(const amqp10::FrameBody& body) {
  const auto decodes = [&body](auto fields) {
    return body.performative == fields.kDescriptor.number &&
           amqp10::decode_fields(body.fields, fields);
  };
  return (decodes(Performatives{}) || ...);
}

void check_amqp10_output(std::string_view received, std::uint32_t max_frame_size) {
  using amqp::fuzz::check;
  using namespace amqp10;
  bool is_closed = false;
  for (const std::string_view part : kAmqp10Dialect.split(received)) {
    check(!is_closed, "nothing follows a close");
    if (part == kSaslHeader || part == kProtocolHeader || part == kHeartbeat) continue;
    const FrameRead read = read_frame(part, UINT32_MAX);
    check(read.status == FrameStatus::kFrame, "the broker sends whole frames");
    const std::optional<FrameBody> body = split_body(read.frame.body);
    check(body && is_one_of<SaslMechanisms, SaslChallenge, SaslOutcome, Open, Begin, Attach, Flow,
                            Transfer, Disposition, Detach, End, Close>(*body),
          "the broker sends valid performatives");
    if (!body) continue;
    check(read.size <= max_frame_size || !is_one_of<Transfer>(*body), "a transfer fits the frame");
    is_closed = is_one_of<Close>(*body);
  }
}

// The fuzzer of AMQP 0-9-1 has the other protocol headers.
void talk_amqp10(Conversation& conversation, const Script& script) {
  static const std::string opening = amqp10_opening();
  const std::string_view first = script.frames.empty() ? "" : script.frames.front();
  if (!script.logs_in && first != amqp10::kSaslHeader && first != amqp10::kProtocolHeader) return;
  const Peer& peer = conversation.connect();
  if (script.logs_in) conversation.send_login(opening);
  conversation.send(script, amqp10::kHeartbeat);
  conversation.hang_up();
  check_amqp10_output(peer.received(), script.logs_in ? kAmqp10FrameMax : UINT32_MAX);
}

}  // namespace

const Dialect kAmqp10Dialect{"amqp10_connection", Port::kAmqp, amqp10_frame_size,
                             mutate_amqp10_frame, talk_amqp10};

}  // namespace coney::fuzz
