#include "broker/protocols/amqp091/channel/published_header.h"

#include <gtest/gtest.h>

#include "amqp/table.h"
#include "broker/model/message/direct_reply.h"

namespace coney {
namespace {

using amqp::Value;

std::string payload_with(const amqp::Table& headers, std::uint64_t body_size = 7) {
  std::string table, payload;
  amqp::encode_table(table, headers);
  amqp::encode_content_header(
      payload, body_size,
      {.content_type = "text/plain", .headers = std::string_view(table).substr(4), .type = "last"});
  return payload;
}

TEST(PublishedHeader, SortsTheHeadersAndKeepsTheFirstOfARepeatedKey) {
  PublishedHeader header;
  const Value one = Value::text("one"), two = Value::text("two");
  ASSERT_TRUE(header.take(payload_with({{"b", one}, {"a", two}, {"b", two}}), {}));
  EXPECT_EQ(header.forwarded(), payload_with({{"a", two}, {"b", one}}));
  EXPECT_EQ(header.properties().type, "last");
  EXPECT_TRUE(header.is_plain());
}

TEST(PublishedHeader, RepeatedPropertiesGetTheirOwnBodySize) {
  PublishedHeader header;
  for (const std::uint64_t size : {1, 2}) {
    const std::string payload = payload_with({{"a", Value::text("one")}}, size);
    ASSERT_TRUE(header.take(payload, {}));
    EXPECT_EQ(header.forwarded(), payload);
  }
}

TEST(PublishedHeader, BlindCopiesBelongToOneMessage) {
  PublishedHeader header;
  const Value one = Value::text("one");
  ASSERT_TRUE(header.take(payload_with({{"a", one}, {"BCC", Value::array({one})}}), {}));
  EXPECT_EQ(header.forwarded(), payload_with({{"a", one}}));
  EXPECT_FALSE(header.blind_copies().empty());
  EXPECT_FALSE(header.is_plain());
  ASSERT_TRUE(header.take(payload_with({{"b", one}}), {}));
  EXPECT_EQ(header.forwarded(), payload_with({{"b", one}}));
  EXPECT_TRUE(header.blind_copies().empty());
}

TEST(PublishedHeader, MalformedHeadersAreRefusedEachTime) {
  PublishedHeader header;
  std::string payload = payload_with({{"a", Value::text("one")}});
  ASSERT_TRUE(header.take(payload, {}));
  payload[payload.find("aS") + 1] = '?';
  EXPECT_FALSE(header.take(payload, {}));
  EXPECT_FALSE(header.take(payload, {}));
}

TEST(PublishedHeader, ARepeatedRequestCarriesTheCurrentReplyAddress) {
  PublishedHeader header;
  std::string payload;
  amqp::encode_content_header(payload, 0, {.reply_to = kDirectReplyQueue});
  for (const std::string_view address : {"first", "second"}) {
    ASSERT_TRUE(header.take(payload, address));
    EXPECT_TRUE(header.forwarded().ends_with(address));
  }
}

}  // namespace
}  // namespace coney
