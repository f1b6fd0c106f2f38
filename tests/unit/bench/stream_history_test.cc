#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <zlib.h>

#include <set>

#include "tests/bench/stream/history_check.h"
#include "tests/bench/stream/publish_frames.h"

namespace bench::stream {
namespace {

struct PublishedMessage {
  std::uint64_t publishing_id;
  std::string bytes;
};

std::vector<PublishedMessage> messages_of_frame(std::string_view frame) {
  amqp::Decoder from(frame);
  EXPECT_EQ(from.u32(), frame.size() - 4);
  EXPECT_EQ(from.bytes(5), std::string_view("\0\2\0\1\0", 5));
  std::vector<PublishedMessage> messages(from.u32());
  for (PublishedMessage& message : messages)
    message = {from.u64(), std::string(from.long_string())};
  EXPECT_TRUE(from.ok() && from.at_end());
  return messages;
}

// Returns a chunk of three messages, whose header claims so many.
std::string chunk_from(std::uint64_t first, std::uint16_t claimed = 3) {
  static PublishFrames frames(100, 3);
  std::string data, chunk;
  for (const auto& message : messages_of_frame(frames.next(1, first)))
    amqp::Encoder(data).long_string(message.bytes);
  amqp::Encoder to(chunk);
  to.u16(0x5000);
  to.u16(claimed);
  to.u32(claimed);
  to.bytes(std::string(16, '\0'));
  to.u64(first);
  to.u32(static_cast<std::uint32_t>(
      crc32_z(0, reinterpret_cast<const unsigned char*>(data.data()), data.size())));
  to.u32(static_cast<std::uint32_t>(data.size()));
  to.u64(0);
  return chunk + data;
}

// Returns the complaint about this second chunk of a history.
std::string complaint_about(std::string_view chunk, std::uint64_t messages = 6) {
  HistoryCheck check(messages);
  check.take(chunk_from(0));
  try {
    check.take(chunk);
  } catch (const Failure& failure) {
    return failure.what();
  }
  return "";
}

TEST(StreamPublishFrames, HoldNumberedAmqpMessagesWithDifferentBodies) {
  PublishFrames frames(1000, 100);
  std::set<std::string> bodies;
  std::set<std::size_t> sizes;
  for (std::uint64_t sent = 0; sent < 1000;) {  // The frames are used more than once.
    for (const auto& message : messages_of_frame(frames.next(sent + 1, sent + 70))) {
      amqp10::Sections sections;
      amqp10::Properties properties;
      ASSERT_EQ(amqp10::split_message(message.bytes, sections), std::nullopt);
      ASSERT_TRUE(amqp10::decode_fields(sections.properties, properties));
      EXPECT_EQ(properties.message_id.as_unsigned(), sent + 70);
      EXPECT_EQ(message.publishing_id, ++sent);
      const std::string_view body = sections.first_body.data();
      bodies.emplace(body);
      sizes.insert(body.size());
    }
  }
  EXPECT_EQ(bodies.size(), 1000u);
  EXPECT_GT(sizes.size(), 100u);
  EXPECT_GE(*sizes.begin(), 800u);
  EXPECT_LE(*sizes.rbegin(), 1200u);
}

TEST(StreamHistoryCheck, IsCompleteAfterTheLastMessage) {
  HistoryCheck check(6);
  check.take(chunk_from(0));
  EXPECT_FALSE(check.is_complete());
  check.take(chunk_from(3));
  EXPECT_TRUE(check.is_complete());
}

TEST(StreamHistoryCheck, FindsMissingRepeatedAndSurplusMessages) {
  EXPECT_EQ(complaint_about(chunk_from(4)), "message 4 came instead of message 3");
  EXPECT_EQ(complaint_about(chunk_from(2)), "message 2 came instead of message 3");
  EXPECT_EQ(complaint_about(chunk_from(3), 5), "the stream has more than 5 messages");
}

TEST(StreamHistoryCheck, FindsDamagedChunks) {
  std::string chunk = chunk_from(3);
  chunk.back() ^= 1;
  EXPECT_THAT(complaint_about(chunk), testing::HasSubstr("wrong checksum"));
  chunk.pop_back();
  EXPECT_THAT(complaint_about(chunk), testing::HasSubstr("cut short"));
  EXPECT_THAT(complaint_about(chunk_from(3, 4)), testing::HasSubstr("wrong counts"));
}

}  // namespace
}  // namespace bench::stream
