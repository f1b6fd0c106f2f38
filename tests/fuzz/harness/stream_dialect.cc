// The stream protocol. The tests' own client logs in, and checks the broker's frames and chunks.

#include <stdexcept>

#include "amqp/wire.h"
#include "tests/client/stream.h"
#include "tests/fuzz/harness/conversation.h"

namespace coney::fuzz {
namespace {

constexpr std::size_t kStreamSizeBytes = 4;

std::size_t stream_frame_size(std::string_view bytes) {
  amqp::Decoder from(bytes);
  from.long_string();
  return from.ok() ? bytes.size() - from.remaining() : 0;
}

// The key and the version stay as they are.
std::string mutate_stream_frame(std::string_view frame, const Mutate& mutate) {
  std::string changed(frame.substr(0, kStreamSizeBytes + 4));
  changed += mutate(frame.substr(changed.size()));
  amqp::wire::store(changed.data(), static_cast<std::uint32_t>(changed.size() - kStreamSizeBytes));
  return changed;
}

void talk_stream(Conversation& conversation, const Script& script) try {
  Peer& peer = conversation.connect();
  client::streams::Protocol protocol;
  std::size_t checked_bytes = 0;
  const auto check_news = [&] {
    protocol.receive(peer.take_news());
    while (const auto frame = protocol.take_frame()) checked_bytes += frame->size;
  };
  if (script.logs_in) {
    conversation.await([&] {
      check_news();
      if (!protocol.output().empty()) conversation.send_login(std::exchange(protocol.output(), {}));
      return protocol.is_open();
    });
    amqp::fuzz::check(protocol.is_open(), "a client of the stream protocol can log in");
  }
  conversation.send(script, std::string_view("\0\0\0\4\0\x17\0\1", 8));
  conversation.hang_up();
  check_news();
  amqp::fuzz::check(checked_bytes == peer.received().size(), "the broker sends whole frames");
} catch (const std::runtime_error& error) {
  amqp::fuzz::check(false, error.what());
}

}  // namespace

const Dialect kStreamDialect{"stream_connection", Port::kStream, stream_frame_size,
                             mutate_stream_frame, talk_stream};

}  // namespace coney::fuzz
