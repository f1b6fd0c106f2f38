#include "protocols/websocket/decoder.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/fuzz/websocket_entry.h"
#include "tests/support/seed.h"
#include "tests/unit/broker/base/websocket/client_frames.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::test {
namespace {

using namespace std::string_literals;
using fuzz::decode_in_parts;
using websocket::DecoderRules;
using websocket::kCompressedBit;

constexpr DecoderRules kCompressing{.takes_compression = true};

// Returns 0 if the stream has not ended.
unsigned close_code_of(std::string_view wire, DecoderRules rules = {}) {
  const auto ending = decode_in_parts(wire, 4096, rules).ending;
  return ending ? static_cast<unsigned>(ending->code) : 0;
}

TEST(WebSocketDecoder, ReadsTheMaskedExampleOfTheStandard) {
  EXPECT_EQ(decode_in_parts("\x81\x85\x37\xFA\x21\x3D\x7F\x9F\x4D\x51\x58", 100).payload, "Hello");
}

TEST(WebSocketDecoder, AnswersAPingBetweenFragments) {
  const auto decoded =
      decode_in_parts(client_frame(kBinaryBegins, "a") + client_frame(kPing, "hi") +
                          client_frame(kPong, "unasked") + client_frame(kEnds, "b"),
                      100);
  EXPECT_EQ(decoded.payload, "ab");
  EXPECT_EQ(decoded.pongs, "\x8A\x02hi");
}

TEST(WebSocketDecoder, KeepsOnlyTheLatestPongsOfAFlood) {
  std::string wire;
  for (int n = 0; n != 5000; ++n) wire += client_frame(kPing, std::to_string(n));
  const std::string pongs = decode_in_parts(wire, wire.size()).pongs;
  EXPECT_LE(pongs.size(), websocket::Decoder::kMaxPongBytes);
  EXPECT_EQ(server_frames(pongs).back(), (ServerFrame{kPong, "4999"}));
}

TEST(WebSocketDecoder, EchoesACloseCodeAndIgnoresWhatFollows) {
  const auto decoded = decode_in_parts(
      client_frame(kBinary, "a") + client_frame(kClose, "\x0F\xA0why") + client_frame(kBinary, "b"),
      100);
  EXPECT_EQ(decoded.payload, "a");
  EXPECT_FALSE(decoded.is_faulty());
  EXPECT_EQ(close_code_of(client_frame(kClose, "\x0F\xA0why")), 4000U);
  EXPECT_EQ(close_code_of(client_frame(kClose, "")), 1000U);
}

TEST(WebSocketDecoder, BrokenFramingIsAProtocolError) {
  for (const std::string& wire :
       {"\x82\x01x"s, client_frame(0x83, ""), client_frame(0x8B, ""), client_frame(0x92, ""),
        client_frame(kBinary | kCompressedBit, ""), client_frame(0x09, ""),
        client_frame(kPing, std::string(126, 'a')), client_frame(kEnds, "a"),
        client_frame(kBinaryBegins, "a") + client_frame(kBinary, "b"), client_frame(kClose, "\x03"),
        client_frame(kClose, "\x03\xED"), "\x82\xFF\x80\0\0\0\0\0\0\0mask"s}) {
    EXPECT_EQ(close_code_of(wire), 1002U) << testing::PrintToString(wire);
  }
  EXPECT_EQ(close_code_of(client_frame(kPing | kCompressedBit, ""), kCompressing), 1002U);
}

TEST(WebSocketDecoder, RefusesTextWhereOnlyBinaryIsAllowed) {
  const std::string wire = client_frame(kText, "a");
  EXPECT_EQ(close_code_of(wire, {.takes_text = false}), 1003U);
  EXPECT_EQ(decode_in_parts(wire, 100, {.takes_text = false}).payload, "");
}

TEST(WebSocketDecoder, TextIsUtf8AcrossItsFragments) {
  EXPECT_EQ(close_code_of(client_frame(kTextBegins, "\xE2\x82") + client_frame(kEnds, "\xAC")), 0U);
  for (const char* text :
       {"\xE2\x82", "\xFF\xFF", "\xC0\x80", "\xED\xA0\x80", "\xF4\x90\x80\x80"}) {
    EXPECT_EQ(close_code_of(client_frame(kText, text)), 1007U);
    EXPECT_EQ(close_code_of(client_frame(kClose, "\x03\xE8"s + text)), 1007U);
    EXPECT_EQ(close_code_of(client_frame(kBinary, text)), 0U);
  }
}

TEST(WebSocketDecoder, RefusesALargeMessageAtItsHeader) {
  constexpr DecoderRules kSmall{.max_message_size = 10};
  const std::string ten = client_frame(kBinary, "0123456789");
  EXPECT_EQ(close_code_of(ten + ten, kSmall), 0U);
  EXPECT_EQ(close_code_of(client_frame(kBinary, "0123456789a").substr(0, 6), kSmall), 1009U);
  EXPECT_EQ(
      close_code_of(client_frame(kBinaryBegins, "012345") + client_frame(kEnds, "6789a"), kSmall),
      1009U);
}

TEST(WebSocketDecoder, ReadsTheCompressedExamplesOfTheStandard) {
  for (const std::string& hello : {"\xF2\x48\xCD\xC9\xC9\x07\0"s, "\xF3\x48\xCD\xC9\xC9\x07\0\0"s,
                                   "\0\x05\0\xFA\xFFHello\0"s}) {
    const std::string wire = client_frame(kText | kCompressedBit, hello);
    EXPECT_EQ(decode_in_parts(wire + wire, 3, kCompressing).payload, "HelloHello");
  }
}

TEST(WebSocketDecoder, LimitsAndChecksWhatItDecompresses) {
  const auto compressed = [](std::uint8_t first_byte, const std::string& plain) {
    return client_frame(first_byte | kCompressedBit, websocket::deflate_fragment(plain, true));
  };
  EXPECT_EQ(close_code_of(compressed(kBinary, std::string(100'000, 'a')), {true, true, 99'999}),
            1009U);
  EXPECT_EQ(close_code_of(compressed(kText, "\xC3"), kCompressing), 1007U);
  EXPECT_EQ(close_code_of(client_frame(kBinary | kCompressedBit, "\xFF\xFF"), kCompressing), 1007U);
}

// Appends a text in random fragments, with pings between them.
void add_random_message(std::string_view text, bool compresses, std::mt19937_64& random,
                        std::string& wire) {
  const std::string payload =
      compresses ? websocket::deflate_fragment(text, true) : std::string(text);
  std::string_view rest = payload;
  std::uint8_t bits = compresses ? kTextBegins | kCompressedBit : kTextBegins;
  for (; random() % 2 == 0; bits = kGoesOn) {
    const std::size_t size = random() % (rest.size() + 1);
    wire += client_frame(bits, rest.substr(0, size)) + client_frame(kPing, "p");
    rest.remove_prefix(size);
  }
  wire += client_frame(bits | kEnds, rest);
}

TEST(WebSocketDecoder, AnySplitOfAnyMessagesGivesTheirPayload) {
  constexpr std::array kCharacters{"a", "\xC3\xBC", "\xE2\x82\xAC", "\xF0\x9F\x90\x87"};
  std::mt19937_64 random(seed_of_this_run());
  for (int round = 0; round != 200; ++round) {
    const bool compresses = random() % 2 == 0;
    std::string wire, all;
    for (int message = 0; message != 5; ++message) {
      std::string text;
      for (auto n = random() % (random() % 50 == 0 ? 40'000 : 100); n != 0; --n)
        text += kCharacters[random() % 4];
      add_random_message(text, compresses && random() % 4 != 0, random, wire);
      all += text;
    }
    const auto decoded = decode_in_parts(wire, 1 + random() % 300, {true, compresses});
    ASSERT_FALSE(decoded.ending) << round;
    ASSERT_TRUE(decoded.payload == all) << round;
  }
}

TEST(FuzzSeeds, WebSocket) {
  run_seeds("websocket", fuzz::websocket_input);
}

}  // namespace
}  // namespace coney::test
