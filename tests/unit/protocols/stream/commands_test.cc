#include "protocols/stream/commands.h"

#include <gtest/gtest.h>

#include "tests/fuzz/stream_frames_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::stream_protocol {
namespace {

using namespace std::string_literals;
using namespace std::string_view_literals;

template <typename Command>
std::optional<Command> from_fields(std::string_view fields) {
  return decode<Command>({Command::kKey, 1, fields});
}

Entry first_entry_of(std::string_view bytes) {
  return take_entry(bytes).value();
}

TEST(StreamFrames, AreJudgedByTheirFirstFourBytes) {
  EXPECT_EQ(read_frame("\0\0\1"sv, 256).status, FrameRead::Status::kIncomplete);
  EXPECT_EQ(read_frame("\0\0\1\0"sv, 256).status, FrameRead::Status::kIncomplete);
  EXPECT_EQ(read_frame("\0\0\1\1"sv, 256).status, FrameRead::Status::kTooLarge);
  EXPECT_EQ(read_frame("\0\0\0\3"sv, 256).status, FrameRead::Status::kTooSmall);
  const FrameRead read = read_frame("\0\0\0\5\0\x17\0\1xy"sv, 256);
  EXPECT_EQ(read.size, 9U);
  EXPECT_EQ(read.frame.key, Key::kHeartbeat);
  EXPECT_EQ(read.frame.fields, "x");
}

TEST(StreamCommands, HaveTheLayoutOfTheProtocol) {
  EXPECT_EQ(encode(Subscribe{7, 3, "s", {OffsetSpec::Kind::kOffset, 9}, 2, {{"k", "v"}}}),
            "\0\0\0\x22\0\7\0\1\0\0\0\7\3\0\1s\0\4\0\0\0\0\0\0\0\x09\0\2\0\0\0\1\0\1k\0\1v"s);
  EXPECT_EQ(encode(CreditAnswer{Code::kSubscriptionDoesNotExist, 5}),
            "\0\0\0\7\x80\x09\0\1\0\4\5"s);
  EXPECT_EQ(encode(OpenAnswer{1, Code::kVhostAccessFailure}),
            "\0\0\0\x0a\x80\x15\0\1\0\0\0\1\0\x0c"s);
}

TEST(StreamCommands, TakeWhatClientsLeaveOutOrAdd) {
  const auto subscribe = from_fields<Subscribe>("\0\0\0\7\3\0\1s\0\1\0\2"sv);
  EXPECT_TRUE(subscribe && subscribe->credit == 2 && subscribe->properties.empty());
  const auto create = from_fields<Create>("\0\0\0\7\0\1s\0\0\0\x09\0\1k\0\1v"sv);
  EXPECT_TRUE(create && find_property(create->arguments, "k") == "v");
  const auto login = from_fields<SaslAuthenticate>("\0\0\0\7\0\1M\xff\xff\xff\xff"sv);
  EXPECT_TRUE(login && login->response.value.empty());
  const auto turn = from_fields<ConsumerUpdateAnswer>("\0\0\0\7\0\1\0\3\0\0\0\0\0\0\0\0"sv);
  EXPECT_TRUE(turn && turn->start.kind == OffsetSpec::Kind::kNext);
}

TEST(StreamCommands, RefuseFieldsThatAreCutOrLeftOver) {
  EXPECT_TRUE(from_fields<Delete>("\0\0\0\7\0\1s"sv));
  EXPECT_FALSE(from_fields<Delete>("\0\0\0\7\0\2s"sv));
  EXPECT_FALSE(from_fields<Delete>("\0\0\0\7\0\1ss"sv));
  EXPECT_FALSE(decode<Delete>({Key::kDelete, 2, "\0\0\0\7\0\1s"sv}));
  EXPECT_FALSE(from_fields<Subscribe>("\0\0\0\7\3\0\1s\0\6\0\2"sv));
  EXPECT_FALSE(from_fields<CreateSuperStream>("\0\0\0\7\0\1s\xff\xff\xff\xff"sv));
}

TEST(PublishedEntries, HaveFilterValuesOnlyInVersion2) {
  std::string bytes;
  for (const auto value : {std::optional("red"sv), std::optional<std::string_view>()}) {
    append_published_head(bytes, 5, value);
    append_message(bytes, "body");
  }
  std::string_view left = bytes;
  for (const std::string_view value : {"red", ""}) {
    const PublishedEntry next = take_published(left, 2).value_or(PublishedEntry{});
    EXPECT_EQ(next.id, 5U);
    EXPECT_EQ(next.filter_value, value);
    EXPECT_EQ(next.entry.data, "body");
  }
  EXPECT_TRUE(left.empty());
  left = bytes;
  EXPECT_FALSE(take_published(left, 1));
}

TEST(PublishedEntries, BatchesMustBeAbleToHoldTheirMessages) {
  std::string two;
  append_message(two, "a");
  append_message(two, "");
  const auto is_sound = [](Compression compression, std::uint16_t messages, std::uint32_t size,
                           std::string_view data) {
    std::string bytes;
    append_batch(bytes, compression, messages, size, data);
    return is_sound_batch(first_entry_of(bytes));
  };
  EXPECT_TRUE(is_sound(Compression::kNone, 2, 9, two));
  EXPECT_FALSE(is_sound(Compression::kNone, 1, 9, two));
  EXPECT_FALSE(is_sound(Compression::kNone, 3, 12, two));
  EXPECT_TRUE(is_sound(Compression::kZstd, 3, 12, "x"));
  EXPECT_FALSE(is_sound(Compression::kZstd, 3, 11, "x"));
  EXPECT_FALSE(is_sound(Compression::kZstd, 0, 12, "x"));
  EXPECT_FALSE(is_sound(Compression::kZstd, 3, 12, ""));
  EXPECT_FALSE(is_sound(Compression{5}, 3, 12, "x"));
}

TEST(FuzzSeeds, StreamFrames) {
  run_seeds("stream_frames", fuzz::frames);
}

}  // namespace
}  // namespace coney::stream_protocol
