#include "broker/protocols/amqp091/channel/incoming_message.h"

#include <gtest/gtest.h>

#include "broker/model/message/direct_reply.h"

namespace coney {
namespace {

const IncomingMessage::Rules kRules{.max_size = 1000, .reply_address = {}};

std::string publish_method(std::string_view routing_key) {
  std::string payload;
  amqp::encode_method(payload, amqp::BasicPublish{.exchange = "logs", .routing_key = routing_key});
  return payload;
}

void begin(IncomingMessage& message, std::string_view routing_key = "key") {
  const std::string payload = publish_method(routing_key);
  const auto publish =
      amqp::decode_arguments<amqp::BasicPublish>(std::string_view(payload).substr(4));
  message.begin(payload, *publish);
}

std::string header(std::uint64_t body_size, const amqp::PropertyList& properties = {}) {
  std::string payload;
  amqp::encode_content_header(payload, body_size, properties);
  return payload;
}

TEST(IncomingMessage, ArrivesWithTheLastFrameOfItsBody) {
  IncomingMessage message;
  begin(message);
  EXPECT_EQ(message.on_header(header(5, {.delivery_mode = 2}), kRules), std::nullopt);
  EXPECT_EQ(message.on_body("ab"), std::nullopt);
  EXPECT_TRUE(message.arriving());
  EXPECT_EQ(message.on_body("cde"), std::nullopt);
  EXPECT_FALSE(message.arriving());
  const MessageRef taken = message.take();
  EXPECT_EQ(taken->exchange(), "logs");
  EXPECT_EQ(taken->routing_key(), "key");
  EXPECT_EQ(taken->body(), "abcde");
  EXPECT_TRUE(taken->persistent());
}

TEST(IncomingMessage, KeepsWhatHasArrivedWhenItShrinks) {
  const std::string part(300'001, 'a');
  IncomingMessage message;
  begin(message);
  EXPECT_EQ(message.on_header(header(3 * part.size()), {1 << 20, {}}), std::nullopt);
  while (message.arriving()) {
    ASSERT_EQ(message.on_body(part), std::nullopt);
    message.shrink();
  }
  EXPECT_TRUE(message.take()->body() == part + part + part);
}

TEST(IncomingMessage, WithoutABodyArrivesWithItsHeader) {
  IncomingMessage message;
  begin(message);
  EXPECT_EQ(message.on_header(header(0), kRules), std::nullopt);
  EXPECT_FALSE(message.arriving());
  EXPECT_EQ(message.take()->body(), "");
}

TEST(IncomingMessage, BeginsAgainWithTheSameMethodOnly) {
  IncomingMessage message;
  EXPECT_FALSE(message.begin_again(publish_method("key")));
  for (const std::string body : {"a", "bb"}) {
    if (!message.begin_again(publish_method("key"))) begin(message);
    EXPECT_EQ(message.on_header(header(body.size()), kRules), std::nullopt);
    EXPECT_EQ(message.on_body(body), std::nullopt);
    const MessageRef taken = message.take();
    EXPECT_EQ(taken->routing_key(), "key");
    EXPECT_EQ(taken->header(), header(body.size()));
    EXPECT_EQ(taken->body(), body);
  }
  EXPECT_FALSE(message.begin_again(publish_method("other")));
}

TEST(IncomingMessage, ErrorsNameBasicPublishOnceItHasCome) {
  IncomingMessage message;
  const amqp::MethodId publish = amqp::BasicPublish::kMethod.id;
  EXPECT_EQ(message.on_header(header(1), kRules)->method, amqp::MethodId{});
  EXPECT_EQ(message.on_body("a")->method, amqp::MethodId{});
  begin(message);
  EXPECT_EQ(message.on_body("a")->method, publish);
  EXPECT_EQ(message.interrupted().text,
            "expected content header for class 60, got non content header frame instead");
  EXPECT_EQ(message.on_header("short", kRules)->method, amqp::MethodId{});
  EXPECT_EQ(message.on_header(header(1), kRules), std::nullopt);
  EXPECT_EQ(message.on_header(header(1), kRules)->method, publish);
  EXPECT_EQ(message.interrupted().text,
            "expected content body, got non content body frame instead");
  EXPECT_EQ(message.on_body("ab")->text, "content body frame exceeds remaining content size");
}

TEST(IncomingMessage, KeepsNothingOfWhatIsTooLarge) {
  IncomingMessage message;
  begin(message);
  EXPECT_EQ(message.on_header(header(1001), kRules), std::nullopt);
  EXPECT_TRUE(message.arriving());
  EXPECT_EQ(message.on_body(std::string(1001, 'x')), std::nullopt);
  EXPECT_FALSE(message.arriving());
  EXPECT_EQ(message.envelope().properties, nullptr);
}

TEST(IncomingMessage, KnowsWhetherPropertiesNeedALook) {
  IncomingMessage message;
  const auto receive = [&message](const amqp::PropertyList& properties) {
    begin(message);
    EXPECT_EQ(message.on_header(header(0, properties), kRules), std::nullopt);
  };
  receive({.content_type = "text/plain"});
  EXPECT_TRUE(message.envelope().is_plain);
  receive({.expiration = "1000"});
  EXPECT_FALSE(message.envelope().is_plain);
  begin(message);
  std::string cut = header(0, {.content_type = "text/plain"});
  cut.pop_back();
  EXPECT_EQ(message.on_header(cut, kRules), std::nullopt);
  EXPECT_EQ(message.envelope().properties, nullptr);
}

TEST(IncomingMessage, RequestsCarryTheAddressForReplies) {
  IncomingMessage message;
  begin(message);
  const std::string sent = header(0, {.reply_to = kDirectReplyQueue});
  EXPECT_EQ(message.on_header(sent, {.max_size = 1000, .reply_address = "address"}), std::nullopt);
  EXPECT_EQ(message.take()->header(), header(0, {.reply_to = "address"}));
}

}  // namespace
}  // namespace coney
