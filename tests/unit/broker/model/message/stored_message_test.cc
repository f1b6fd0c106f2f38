#include "broker/model/message/stored_message.h"

#include <gtest/gtest.h>

#include <string>

#include "amqp/properties.h"
#include "broker/model/message/stream_run.h"

namespace coney {
namespace {

MessageRef message(const std::string& exchange, const std::string& key, const std::string& body) {
  amqp::PropertyList properties;
  properties.content_type = "text/plain";
  std::string header;
  amqp::encode_content_header(header, body.size(), properties);
  MessageBuilder builder(exchange, key, header, body.size(), true);
  builder.append(body);
  return builder.finish();
}

std::string stored(const MessageRef& message) {
  const StoredMessage form(*message);
  return std::string(form.prefix()) + std::string(form.data());
}

TEST(StoredMessage, ComesBackAsItWas) {
  for (const std::string& body : {std::string(), std::string("hello"), std::string(70'000, 'x')}) {
    const MessageRef before = message("amq.topic", "a.b.c", body);
    const MessageRef after = StoredMessage::decode(stored(before), true);
    ASSERT_TRUE(after);
    EXPECT_EQ(after->exchange(), "amq.topic");
    EXPECT_EQ(after->routing_key(), "a.b.c");
    EXPECT_EQ(after->routing(), before->routing());
    EXPECT_EQ(after->header(), before->header());
    EXPECT_EQ(after->body(), body);
    EXPECT_TRUE(after->persistent());
    EXPECT_EQ(after->size(), before->size());
  }
}

TEST(StoredMessage, RemembersBlindCopiesAndItsDeath) {
  std::string header;
  amqp::encode_content_header(header, 4, {});
  using namespace std::string_view_literals;
  for (std::string_view blind_copies : {""sv, "S\0\0\0\1b"sv}) {
    for (int deaths = 0; deaths != 3; ++deaths) {
      if (deaths == 2 && !blind_copies.empty()) continue;  // one key in place of all
      MessageBuilder builder("e", "k", header, 4, true, blind_copies);
      builder.append("body");
      if (deaths != 0) builder.mark_died(deaths == 2);
      const MessageRef after = StoredMessage::decode(stored(builder.finish()), true);
      ASSERT_TRUE(after);
      EXPECT_EQ(after->body(), "body");
      EXPECT_EQ(after->trailer(), blind_copies);
      EXPECT_EQ(after->has_died(), deaths != 0);
      EXPECT_EQ(after->has_one_key(), deaths == 2);
    }
  }
}

TEST(StoredMessage, PersistenceIsToldBesideIt) {
  EXPECT_FALSE(StoredMessage::decode(stored(message("", "q", "x")), false)->persistent());
}

TEST(StoredMessage, CutOrChangedBytesAreNoMessageOrAnother) {
  const std::string bytes = stored(message("e", "k", "body"));
  for (std::size_t size = 0; size != bytes.size(); ++size) {
    EXPECT_FALSE(StoredMessage::decode(bytes.substr(0, size), true)) << size;
  }
  EXPECT_FALSE(StoredMessage::decode(bytes + "x", true));
  // The first byte is the version, the next eight say how the rest is divided.
  for (std::size_t at = 0; at != StoredMessage::kPrefixSize; ++at) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 0x40);
    EXPECT_FALSE(StoredMessage::decode(changed, true)) << at;
  }
}

TEST(StoredMessage, ARunKeepsItsChunkAliveOnlyIfItIsALargePartOfIt) {
  const MessageRef run = StreamRun{1, 1}.with_body({"\0\0\0\5hello", 9});
  const std::string bytes = stored(run);
  for (const std::size_t factor : {4U, 16U}) {
    Payload chunk = Payload::of(bytes + std::string((factor - 1) * bytes.size(), '-'));
    const std::weak_ptr<const void> alive = chunk.owner();
    MessageRef read = StoredMessage::decode(chunk->substr(0, bytes.size()), true, chunk);
    chunk = {};
    EXPECT_EQ(alive.expired(), factor == 16);
    EXPECT_EQ(stored(read), bytes);
    EXPECT_EQ(read->body(), run->body());
    EXPECT_EQ(read->size(), run->size());
    read.reset();
    EXPECT_TRUE(alive.expired());
  }
}

}  // namespace
}  // namespace coney
