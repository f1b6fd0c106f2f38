#include "protocols/websocket/encoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "tests/fuzz/websocket_entry.h"
#include "tests/support/seed.h"
#include "tests/unit/broker/base/websocket/client_frames.h"

namespace coney::test {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using websocket::Encoder;
using websocket::Messages;

// Each call of the encoder sees at most `pieces` buffers of `piece_size` bytes.
std::vector<ServerFrame> encode_in_pieces(Encoder encoder, std::string plain,
                                          std::size_t piece_size = 1 << 20,
                                          std::size_t pieces = 64) {
  std::string all;
  for (std::size_t taken = 0; taken != plain.size();) {
    std::vector<iovec> buffers;
    for (std::size_t at = taken; at < plain.size() && buffers.size() != pieces; at += piece_size) {
      buffers.push_back({plain.data() + at, std::min(piece_size, plain.size() - at)});
    }
    std::string wire;
    taken += encoder.encode(buffers, wire);
    EXPECT_LT(wire.size(), 3 * Encoder::kFragmentSize);
    all += wire;
  }
  return server_frames(all);
}

std::string stomp_message(const std::string& body) {
  return "MESSAGE\nx-content-length:1\ncontent-length:" + std::to_string(body.size()) +
         "\ncontent-length:0\n\n" + body + "\0\n"s;
}

TEST(WebSocketEncoder, EachStompFrameAndHeartbeatIsOneMessage) {
  const std::string receipt = "RECEIPT\nreceipt-id:1\n\n\0"s, message = stomp_message("a\0\n\nb"s);
  EXPECT_THAT(encode_in_pieces(Encoder(Messages::kTextStomp), receipt + message + "\n\n"),
              ElementsAre(ServerFrame{kText, receipt}, ServerFrame{kText, message},
                          ServerFrame{kText, "\n"}, ServerFrame{kText, "\n"}));
}

TEST(WebSocketEncoder, AStompFrameIsBinaryIfItIsNotUtf8OrTheListenerSaysSo) {
  const std::string text = stomp_message("\xC3\xBC"), binary = stomp_message("\xC3");
  EXPECT_THAT(encode_in_pieces(Encoder(Messages::kTextStomp), binary + text),
              ElementsAre(ServerFrame{kBinary, binary}, ServerFrame{kText, text}));
  EXPECT_THAT(encode_in_pieces(Encoder(Messages::kBinaryStomp), text),
              ElementsAre(ServerFrame{kBinary, text}));
}

TEST(WebSocketEncoder, ALargeStompFrameIsOneMessageInFragments) {
  const std::string message = stomp_message(std::string(2 * Encoder::kFragmentSize, 'a'));
  const auto frames = encode_in_pieces(Encoder(Messages::kTextStomp), message);
  ASSERT_EQ(frames.size(), 3U);
  EXPECT_THAT((std::array{frames[0].first_byte, frames[1].first_byte, frames[2].first_byte}),
              ElementsAre(kTextBegins, kGoesOn, kEnds));
  EXPECT_TRUE(frames[0].payload + frames[1].payload + frames[2].payload == message);
}

TEST(WebSocketEncoder, AStreamOfPacketsSharesOneBinaryMessage) {
  EXPECT_THAT(encode_in_pieces(Encoder(), "abcdef", 2),
              ElementsAre(ServerFrame{kBinary, "abcdef"}));
}

TEST(WebSocketEncoder, CompressesLongMessagesOnly) {
  const std::string small = stomp_message("a"), large = stomp_message(std::string(300'000, 'a'));
  const auto frames = encode_in_pieces(Encoder(Messages::kTextStomp, true), small + large);
  EXPECT_EQ(frames.front(), (ServerFrame{kText, small}));
  std::string wire;
  for (const ServerFrame& frame : frames) wire += client_frame(frame.first_byte, frame.payload);
  EXPECT_LT(wire.size(), large.size() / 50);
  EXPECT_TRUE(fuzz::decode_in_parts(wire, 65'536, {.takes_compression = true}).payload ==
              small + large);
}

// A line feed behind the NUL may become a message of its own, so these frames have none.
TEST(WebSocketEncoder, AnySplitOfTheOutputGivesTheSameMessages) {
  std::mt19937_64 random(seed_of_this_run());
  for (int round = 0; round != 200; ++round) {
    std::vector<std::string> sent(10), received(1);
    std::string all;
    for (std::string& frame : sent) {
      std::string body(random() % 100, '\0');
      for (char& byte : body) byte = "\0\na:\xFF"[random() % 5];
      frame = stomp_message(body);
      frame.pop_back();
      all += frame;
    }
    for (const ServerFrame& frame : encode_in_pieces(Encoder(Messages::kTextStomp), all,
                                                     1 + random() % 40, 1 + random() % 9)) {
      received.back() += frame.payload;
      if ((frame.first_byte & kEnds) != 0) received.emplace_back();
    }
    received.pop_back();
    ASSERT_EQ(received, sent) << round;
  }
}

}  // namespace
}  // namespace coney::test
