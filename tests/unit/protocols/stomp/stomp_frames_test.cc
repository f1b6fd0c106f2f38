#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/fuzz/stomp_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace stomp {
namespace {

using namespace std::string_literals;
using fuzz::OwnFrame;
using fuzz::read_whole;
using testing::ElementsAre;

std::string numbered_headers(std::size_t count) {
  std::string lines;
  for (std::size_t n = 0; n != count; ++n) lines += "h" + std::to_string(n) + ":v\n";
  return lines;
}

TEST(StompReader, SkipsHeartbeatsAndTakesBothLineEnds) {
  EXPECT_THAT(read_whole("\n\r\nSEND\r\na:1\r\n\r\nx\0\n\0ACK\n\n\0"s).frames,
              ElementsAre(OwnFrame{"SEND", {{"a", "1"}}, "x"}, OwnFrame{"ACK", {}, ""}));
}

TEST(StompReader, ContentLengthAllowsAnyBody) {
  EXPECT_EQ(read_whole("SEND\ncontent-length:4\n\n\0\n\n\0\0"s).frames.at(0).body, "\0\n\n\0"s);
}

TEST(StompReader, TheFirstOfRepeatedHeadersCounts) {
  EXPECT_THAT(read_whole("SEND\ncontent-length:1\ncontent-length:x\n\na\0"s).frames,
              ElementsAre(OwnFrame{"SEND", {{"content-length", "1"}}, "a"}));
}

TEST(StompReader, UnescapesNamesAndValues) {
  EXPECT_THAT(read_whole("SEND\na\\cb:\\n\\r\\\\n:\nc:\\c\n\n\0"s).frames,
              ElementsAre(OwnFrame{"SEND", {{"a:b", "\n\r\\n:"}, {"c", ":"}}, ""}));
}

TEST(StompReader, AnUnknownEscapeIsAFaultOnlyWhereTheSpecificationHasEscapes) {
  const std::string headers = "\nk:a\\t\\\n\n\0"s;
  EXPECT_EQ(read_whole("SEND" + headers, Version::k11).fault, FrameFault::kUnknownEscape);
  EXPECT_EQ(read_whole("SEND" + headers, Version::k10).frames.at(0).headers.at(0).second, "a\\t\\");
  EXPECT_EQ(read_whole("CONNECT" + headers).frames.at(0).headers.at(0).second, "a\\t\\");
}

TEST(StompReader, OnlyTheFirstVersionTrimsValues) {
  const auto value = [](const std::string& head, Version version) {
    return read_whole(head + "\n\0"s, version).frames.at(0).headers.at(0).second;
  };
  EXPECT_EQ(value("SEND\nk:  v \n", Version::k10), "v ");
  EXPECT_EQ(value("SEND\nk:  v \n", Version::k11), "  v ");
  EXPECT_EQ(value("CONNECT\nlogin: a\n", Version::k10), "a");
  EXPECT_EQ(value("CONNECT\nlogin: a\naccept-version:1.2\n", Version::k10), " a");
}

TEST(StompReader, NamesWhatIsMalformed) {
  EXPECT_EQ(read_whole("SEND\nk\n\n").fault, FrameFault::kHeaderWithoutColon);
  EXPECT_EQ(read_whole("SEND\nk:v\n\0"s).fault, FrameFault::kNulInHeaders);
  EXPECT_EQ(read_whole("SEND\ncontent-length:1\n\nxx").fault, FrameFault::kBodyTooLong);
  for (const char* length : {"", "-1", "1x", "99999999999999999999"}) {
    EXPECT_EQ(read_whole("SEND\ncontent-length:"s + length + "\n\n").fault,
              FrameFault::kBadContentLength);
  }
}

TEST(StompReader, TheLimitCountsEveryByteOfAFrame) {
  for (const std::string& frame : {"SEND\n\nabc\0"s, "SEND\ncontent-length:3\n\nabc\0"s}) {
    EXPECT_EQ(read_whole(frame + frame, Version::k12, frame.size()).frames.size(), 2u);
    EXPECT_EQ(read_whole(frame, Version::k12, frame.size() - 1).fault, FrameFault::kTooLarge);
  }
  EXPECT_EQ(read_whole(std::string(64, 'x'), Version::k12, 64).fault, FrameFault::kTooLarge);
}

TEST(StompReader, RefusesAnAnnouncedSizeBeforeTheBodyComes) {
  EXPECT_EQ(read_whole("SEND\ncontent-length:18446744073709551615\n\n").fault,
            FrameFault::kTooLarge);
}

TEST(StompReader, LimitsTheNumberOfHeaders) {
  EXPECT_EQ(read_whole("SEND\n" + numbered_headers(100) + "h0:again\n\n\0"s).frames.size(), 1u);
  EXPECT_EQ(read_whole("SEND\n" + numbered_headers(101) + "\n").fault, FrameFault::kTooManyHeaders);
  EXPECT_EQ(read_whole("SEND\n" + numbered_headers(1001)).fault, FrameFault::kTooManyHeaders);
}

// A reader that looked at the old bytes again would find the ends that are planted there.
TEST(StompReader, DoesNotSearchTheSameBytesTwice) {
  FrameReader in_body(1000), in_head(1000);
  EXPECT_EQ(in_body.read("SEND\n\naaaa").size, 0u);
  EXPECT_EQ(in_body.read("SEND\n\na\0aabb"s).size, 0u);
  EXPECT_EQ(in_head.read("SEND\nk:aaaaaaaa").size, 0u);
  const auto [size, fault] = in_head.read("SEND\nk:a\n\n\0aaaabb"s);
  EXPECT_EQ(size, 0u);
  EXPECT_EQ(fault, std::nullopt);
}

TEST(StompWriter, EscapesHeadersAndCountsTheBody) {
  EXPECT_EQ(encode_frame("MESSAGE", {{"a:", "\r\n\\"}}, "xy"),
            "MESSAGE\na\\c:\\r\\n\\\\\ncontent-length:2\n\nxy\0\n"s);
}

TEST(StompWriter, LeavesOutHeadersThatWouldBreakTheFrame) {
  EXPECT_EQ(encode_frame("MESSAGE", {{"", "v"}, {"k", "\0ERROR"s}}), "MESSAGE\n\n\0\n"s);
}

TEST(StompNegotiation, ChoosesTheHighestCommonVersion) {
  const auto chosen = [](std::string_view offer) {
    return choose_version({.headers = {{"accept-version", offer}}});
  };
  EXPECT_EQ(choose_version({}), Version::k10);
  EXPECT_EQ(chosen("1.0, 1.1,2.0"), Version::k11);
  EXPECT_EQ(chosen("1.2,1.0"), Version::k12);
  EXPECT_EQ(chosen("1.3"), std::nullopt);
}

TEST(StompNegotiation, AnswersHeartbeatsInWholeSecondsButWaitsAsLongAsTheClientSaid) {
  const auto chosen = [](std::string_view offer) {
    return choose_heartbeats({.headers = {{"heart-beat", offer}}});
  };
  EXPECT_EQ(chosen("1900,2500").value().answer, "2000,1000");
  EXPECT_EQ(chosen("1900,2500").value().from_client.count(), 1900);
  EXPECT_EQ(chosen("0,1").value().answer, "1000,0");
  for (const char* malformed : {"", "1", "1,2,3", "-1,0", "a,b"}) EXPECT_FALSE(chosen(malformed));
}

TEST(StompDestination, ReadsEveryKind) {
  using Kind = Destination::Kind;
  const std::pair<std::string_view, Destination> cases[] = {
      {"/queue/a%2Fb%41", {Kind::kQueue, "", "a/b%41"}},
      {"orders", {Kind::kQueue, "", "orders"}},
      {"/amq/queue/a", {Kind::kExistingQueue, "", "a"}},
      {"/reply-queue/a/b", {Kind::kExistingQueue, "", "a/b"}},
      {"/topic/a/b.*", {Kind::kTopic, "", "a/b.*"}},
      {"/exchange/e", {Kind::kExchange, "e", ""}},
      {"/exchange/e%2F1/k", {Kind::kExchange, "e/1", "k"}},
      {"/temp-queue/a", {Kind::kTempQueue, "", "a"}}};
  for (const auto& [text, wanted] : cases)
    EXPECT_EQ(std::get<Destination>(parse_destination(text)), wanted) << text;
}

TEST(StompDestination, RefusesWhatNoQueueOrExchangeCanBe) {
  const auto message = [](const std::string& text) {
    return std::get<Error>(parse_destination(text)).message;
  };
  for (const char* text : {"", "/queue", "/topic/", "/queue/a/b", "/exchange//k", "/queue/\xFF"})
    EXPECT_EQ(message(text), "Invalid destination") << text;
  EXPECT_EQ(message("/topic/" + std::string(256, 'k')), "Invalid destination");
  EXPECT_EQ(message("/queues/a"), "Unknown destination");
}

TEST(StompDestination, IsRebuiltFromExchangeAndKey) {
  const auto shown = [](std::string_view exchange, std::string_view key) {
    std::string out;
    append_destination(out, exchange, key, "topics");
    return out;
  };
  EXPECT_EQ(shown("", "a b/%\n\xC3\xBC"), "/queue/a b%2F%25%0A%C3%BC");
  EXPECT_EQ(shown("topics", "a.b"), "/topic/a.b");
  EXPECT_EQ(shown("amq.topic", "a.b"), "/exchange/amq.topic/a.b");
  EXPECT_EQ(shown("e", ""), "/exchange/e");
}

TEST(FuzzSeeds, StompFrames) {
  coney::run_seeds("stomp", fuzz::frames);
}

TEST(StompWriter, FindsASpecialByteAtEveryPlaceOfAnyLength) {
  const auto written = [](const std::string& name, const std::string& value) {
    std::string out;
    append_header(out, name, value);
    return out;
  };
  for (std::size_t size = 1; size != 70; ++size) {
    for (std::size_t at = 0; at != size; ++at) {
      const auto with = [=](const std::string& part) {
        return std::string(size, 'x').replace(at, 1, part);
      };
      ASSERT_EQ(written("n", with("\n")), "n:" + with("\\n") + "\n");
      ASSERT_EQ(written(with(":"), "v"), with("\\c") + ":v\n");
      ASSERT_EQ(written("n", with("\0"s)), "");
    }
  }
}

TEST(StompReader, KeepsHeadersWhoseNamesHaveTheSameHash) {
  static_assert(hash_of_name("a1z") == hash_of_name("a2z"));
  EXPECT_THAT(read_whole("SEND\na1z:1\na2z:2\na2z:3\n\n\0"s).frames,
              ElementsAre(OwnFrame{"SEND", {{"a1z", "1"}, {"a2z", "2"}}, ""}));
}

}  // namespace
}  // namespace stomp
