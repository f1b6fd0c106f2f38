#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/terminus.h"
#include "tests/fuzz/byte_peer.h"
#include "tests/fuzz/small_broker.h"

namespace coney::fuzz {

inline constexpr std::size_t kAmqp10Head = 2;  // The bytes in front of what the client sends.

// Cuts the bytes into protocol headers and frames. The last part may be neither.
inline std::vector<std::string_view> amqp10_parts(std::string_view bytes) {
  std::vector<std::string_view> parts;
  for (; !bytes.empty(); bytes.remove_prefix(parts.back().size())) {
    const amqp10::FrameRead read = amqp10::read_frame(bytes, UINT32_MAX);
    const std::size_t size = read.status == amqp10::FrameStatus::kFrame ? read.size : bytes.size();
    parts.push_back(bytes.substr(0, bytes.starts_with("AMQP") ? amqp10::kSaslHeader.size() : size));
  }
  return parts;
}

// A login as guest, open, and begin on channel 0.
inline std::string amqp10_opening() {
  using namespace std::string_view_literals;
  std::string bytes(amqp10::kSaslHeader);
  amqp10::append_frame(bytes, 0, amqp10::SaslInit{"PLAIN", "\0guest\0guest"sv});
  bytes += amqp10::kProtocolHeader;
  amqp10::append_frame(bytes, 0, amqp10::Open{.container_id = "fuzz", .max_frame_size = 512});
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

inline void check_amqp10_answers(std::string_view received, std::uint32_t max_frame_size) {
  using amqp::fuzz::check;
  using namespace amqp10;
  bool is_closed = false;
  for (const std::string_view part : amqp10_parts(received)) {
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

inline void check_next_amqp10_client_is_served(SmallBroker& broker) {
  using namespace std::string_view_literals;
  std::string bytes = amqp10_opening();
  const std::string target = amqp10::encoded(amqp10::Target{"/exchanges/amq.direct/next"});
  amqp10::append_frame(
      bytes, 0,
      amqp10::Attach{
          .name = "next", .target = amqp10::Value::of(target), .initial_delivery_count = 0});
  amqp10::append_frame(bytes, 0, amqp10::Transfer{0, 0, "t", 0, false}, "\0\x53\x75\xa0\0"sv);
  BytePeer peer(broker.connect(1));
  peer.send(bytes, bytes.size());
  while (peer.received().find("\0\x53\x15"sv) == std::string::npos) {  // That is a disposition.
    amqp::fuzz::check(!peer.has_ended(), "the next client is served");
    peer.await();
  }
}

// The input is all that one client sends to the listener of AMQP 0-9-1. If its first byte is odd,
// the rest follows amqp10_opening(). The second byte is the size of the pieces in which it comes.
// At a heartbeat the client lets the broker catch up, so that later frames can settle deliveries.
//
// Whatever the client sends, the broker answers with valid frames, lets it go, and serves the next.
inline void amqp10_connection(std::string_view input) {
  if (input.size() < kAmqp10Head) return;
  const bool is_opened = (input[0] & 1) != 0;
  const std::size_t piece = input[1] == 0 ? 4096 : static_cast<unsigned char>(input[1]);
  input.remove_prefix(kAmqp10Head);
  if (!is_opened && !input.starts_with(amqp10::kSaslHeader) &&
      !input.starts_with(amqp10::kProtocolHeader))
    return;  // The target `connection` has the other headers.
  SmallBroker broker;
  BytePeer peer(broker.connect(0));
  if (is_opened) peer.send(amqp10_opening(), 4096);
  int pauses = 0;
  for (const std::string_view part : amqp10_parts(input)) {
    peer.send(part, piece);
    if (part == amqp10::kHeartbeat && ++pauses <= 8) peer.read_until_silence();
  }
  peer.hang_up();
  check_amqp10_answers(peer.received(), is_opened ? 512 : UINT32_MAX);
  check_next_amqp10_client_is_served(broker);
}

}  // namespace coney::fuzz
