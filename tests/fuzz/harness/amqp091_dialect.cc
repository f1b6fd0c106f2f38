// AMQP 0-9-1. A login ends with the opening of channel 1.

#include <algorithm>

#include "tests/client/method_frame.h"
#include "tests/fuzz/harness/conversation.h"

namespace coney::fuzz {
namespace {

amqp::FrameRead read_amqp091_frame(std::string_view bytes) {
  return amqp::read_frame(bytes, UINT32_MAX - 16);
}

std::size_t amqp091_frame_size(std::string_view bytes) {
  const std::size_t header_size = amqp::kProtocolHeader.size();
  if (bytes.starts_with("AMQP")) return bytes.size() < header_size ? 0 : header_size;
  const amqp::FrameRead read = read_amqp091_frame(bytes);
  return read.status == amqp::FrameStatus::kFrame ? read.consumed : 0;
}

// The class and the method stay as they are.
std::string mutate_amqp091_frame(std::string_view bytes, const Mutate& mutate) {
  if (bytes.starts_with("AMQP")) return std::string(bytes);
  const amqp::Frame frame = read_amqp091_frame(bytes).frame;
  const std::string_view kept = frame.payload.substr(0, frame.payload.size() > 4 ? 4 : 0);
  std::string changed;
  amqp::append_frame(changed, static_cast<amqp::FrameType>(frame.type), frame.channel,
                     std::string(kept) + mutate(frame.payload.substr(kept.size())));
  return changed;
}

// Otherwise the broker may rightly wait for more.
bool ends_between_frames(const Script& script) {
  if (script.frames.empty()) return script.logs_in;
  if (!script.logs_in && script.frames.front() != amqp::kProtocolHeader) return false;
  return std::all_of(script.frames.begin() + (script.logs_in ? 0 : 1), script.frames.end(),
                     [](std::string_view frame) {
                       return read_amqp091_frame(frame).status == amqp::FrameStatus::kFrame;
                     });
}

// REQUIRES: the bytes are a whole frame or a protocol header.
bool is_update_secret(std::string_view bytes) {
  const amqp::Frame frame = read_amqp091_frame(bytes).frame;
  return frame.channel == 0 && frame.payload.starts_with(std::string_view("\0\x0A\0\x46", 4));
}

// The answer to a last connection.update-secret shows that the broker has handled all frames.
void talk_amqp091(Conversation& conversation, const Script& script) {
  static const std::string opening = amqp091_opening();
  Peer& peer = conversation.connect();
  amqp::fuzz::BrokerStream stream;
  std::ptrdiff_t answers = 0;
  bool is_closed = false;
  const auto check_news = [&] {
    stream.take(peer.take_news(), [&](const amqp::fuzz::Received& received) {
      if (received.is<amqp::ConnectionUpdateSecretOk>()) ++answers;
      is_closed = is_closed || received.is<amqp::ConnectionClose>() ||
                  received.is<amqp::ConnectionCloseOk>();
    });
  };
  if (script.logs_in) conversation.send_login(opening);
  conversation.send(script, std::string_view("\x08\0\0\0\0\0\0\xCE", 8));
  if (ends_between_frames(script)) {
    const std::ptrdiff_t earlier = std::ranges::count_if(script.frames, is_update_secret);
    std::string question;
    client::append_method(question, 0, amqp::ConnectionUpdateSecret{});
    conversation.send(question);
    conversation.await([&] {
      check_news();
      return is_closed || answers > earlier;
    });
  }
  conversation.hang_up();
  check_news();
}

}  // namespace

const Dialect kAmqp091Dialect{"connection", Port::kAmqp, amqp091_frame_size, mutate_amqp091_frame,
                              talk_amqp091};

}  // namespace coney::fuzz
