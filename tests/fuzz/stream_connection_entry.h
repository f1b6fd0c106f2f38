#pragma once
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/wire.h"
#include "broker/stream_protocol/make_stream_connection.h"
#include "tests/client/stream.h"
#include "tests/fuzz/byte_peer.h"
#include "tests/fuzz/small_broker.h"

namespace coney::fuzz {

inline constexpr std::size_t kStreamHead = 2;  // The bytes in front of what the client sends.

// Cuts the bytes into frames. The last part may be no whole frame.
inline std::vector<std::string_view> stream_frames(std::string_view bytes) {
  std::vector<std::string_view> frames;
  for (; !bytes.empty(); bytes.remove_prefix(frames.back().size())) {
    amqp::Decoder from(bytes);
    from.long_string();
    frames.push_back(bytes.substr(0, bytes.size() - from.remaining()));
  }
  return frames;
}

// The tests' client reads all that the broker sends, and checks the frames and chunks.
class StreamPeer {
 public:
  explicit StreamPeer(FileDescriptor socket) : peer_(std::move(socket)) {}

  BytePeer& bytes() { return peer_; }
  client::streams::Protocol& protocol() { return protocol_; }

  // Sends the protocol's output until such a frame has come.
  client::streams::Frame await(client::streams::Key key) {
    for (;;) {
      while (std::optional<client::streams::Frame> frame = take_frame()) {
        if (frame->key == key) return std::move(*frame);
      }
      amqp::fuzz::check(!peer_.has_ended(), "a well-behaved client is served");
      protocol_.output().empty() ? peer_.await()
                                 : peer_.send(std::exchange(protocol_.output(), {}), 4096);
    }
  }

  void check_remaining_frames() {
    while (take_frame()) {
    }
    amqp::fuzz::check(taken_ == peer_.received().size(), "the broker sends whole frames");
  }

 private:
  std::optional<client::streams::Frame> take_frame() try {
    protocol_.receive(std::string_view(peer_.received()).substr(passed_));
    passed_ = peer_.received().size();
    std::optional<client::streams::Frame> frame = protocol_.take_frame();
    if (frame) taken_ += frame->size;
    return frame;
  } catch (const std::runtime_error& error) {
    amqp::fuzz::check(false, error.what());
    return std::nullopt;
  }

  BytePeer peer_;
  client::streams::Protocol protocol_;
  std::size_t passed_ = 0, taken_ = 0;  // Of the bytes that the broker has sent.
};

// The name of the stream is so long that no input has it by chance.
inline void check_next_stream_client_is_served(SmallBroker& broker) {
  using client::streams::Key;
  constexpr std::string_view kStream = "the stream of the client that comes next";
  StreamPeer peer(broker.connect(1));
  peer.await(Key::kOpen);
  const client::streams::Published entry{1, client::streams::plain_entry("still there")};
  peer.protocol().create(kStream);
  peer.protocol().declare_publisher(0, kStream);
  peer.protocol().publish(0, {&entry, 1});
  peer.await(Key::kPublishConfirm);
  peer.protocol().subscribe(0, kStream, {}, 1);
  amqp::fuzz::check(peer.await(Key::kDeliver).chunk.entries == entry.entry,
                    "what was published is delivered");
}

// The input is all that one client sends to a listener of the stream protocol. If its first byte is
// odd, the rest follows a complete handshake. The second byte is the size of the pieces in which it
// comes. At a heartbeat the client lets the broker catch up, so that later frames can answer it.
//
// Whatever the client sends, the broker answers with valid frames, lets it go, and serves the next.
inline void stream_connection(std::string_view input) {
  constexpr std::string_view kHeartbeat("\0\0\0\4\0\x17\0\1", 8);
  if (input.size() < kStreamHead) return;
  const std::size_t piece = input[1] == 0 ? 4096 : static_cast<unsigned char>(input[1]);
  SmallBroker broker(make_stream_connection);
  StreamPeer peer(broker.connect(0));
  if ((input[0] & 1) != 0) peer.await(client::streams::Key::kOpen);
  int pauses = 0;
  for (const std::string_view frame : stream_frames(input.substr(kStreamHead))) {
    peer.bytes().send(frame, piece);
    if (frame == kHeartbeat && ++pauses <= 8) peer.bytes().read_until_silence();
  }
  peer.bytes().hang_up();
  peer.check_remaining_frames();
  check_next_stream_client_is_served(broker);
}

}  // namespace coney::fuzz
