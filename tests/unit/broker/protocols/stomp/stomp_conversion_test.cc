#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/protocols/stomp/known_headers.h"
#include "broker/protocols/stomp/message_frame.h"
#include "broker/protocols/stomp/sent_message.h"
#include "broker/protocols/stomp/stomp_declarations.h"

namespace coney {
namespace {

using StompHeaders = std::vector<stomp::Header>;

std::string message_head_of(const Message& message, bool has_ack_header = false,
                            DeliveryTag tag = 7) {
  const std::string prefix = message_frame_prefix(stomp_consumer_tag("a:b", ""), "session-1");
  const StompDelivery delivery{prefix, "amq.topic", tag, true, has_ack_header};
  const std::size_t room = room_for_message_head(delivery, message, message.header());
  std::string buffer(2 * room, '\0');
  std::string head(buffer.data(),
                   store_message_head(buffer.data(), delivery, message, message.header()));
  EXPECT_LE(head.size(), room);
  return head;
}

std::string message_head_of(const amqp::Table& headers, amqp::PropertyList properties) {
  std::string table, header;
  amqp::encode_table(table, headers);
  properties.headers = std::string_view(table).substr(4);
  amqp::encode_content_header(header, 0, properties);
  const std::string head = message_head_of(*MessageBuilder("", "q", header, 0, false).finish());
  constexpr std::string_view kLastFixed = "redelivered:true\n";
  return head.substr(head.find(kLastFixed) + kLastFixed.size());
}

TEST(StompMessages, ASendComesBackWithItsPropertiesAndSortedHeaders) {
  SentMessage sent;
  const stomp::Frame frame{.headers = {{"destination", "/topic/k"},
                                       {"z", "1\n"},
                                       {"persistent", "true"},
                                       {"content-length", "2"},
                                       {"a", ""},
                                       {"priority", "9"},
                                       {"amqp-message-id", "m"}},
                           .body = "hi"};
  ASSERT_FALSE(sent.read(frame, 0));
  const MessageRef message = sent.build("amq.topic", "k");
  EXPECT_TRUE(message->persistent());
  EXPECT_EQ(message_head_of(*message, true),
            "MESSAGE\nsubscription:a\\cb\ndestination:/topic/k\nmessage-id:T_a\\cb@@session-1@@7\n"
            "redelivered:true\nack:T_a\\cb@@session-1@@7\na:\nz:1\\n\namqp-message-id:m\n"
            "priority:9\npersistent:true\ncontent-length:2\n\n");
}

TEST(StompMessages, WhatAmqpCannotCarryIsRefused) {
  const std::string long_text(256, 'x'), huge(5000, 'x');
  const StompHeaders refused = {{"type", long_text}, {long_text, ""},     {"\xFF", ""},
                                {"priority", "256"}, {"timestamp", "-1"}, {"message-id", "m"},
                                {"large", huge}};
  for (const stomp::Header& header : refused)
    EXPECT_TRUE(SentMessage().read({.headers = {header}}, 4096)) << header.name;
}

TEST(StompMessages, OnlyMessagesWithoutCheckedPropertiesArePlain) {
  SentMessage sent;
  for (const char* name : {"user-id", "expiration", "CC", "BCC", "reply-to", "other"}) {
    ASSERT_FALSE(sent.read({.headers = {{name, "amq.rabbitmq.reply-to"}}}, 0));
    EXPECT_EQ(sent.is_plain(), name == std::string_view("other")) << name;
  }
}

TEST(StompMessages, OnlyTextsAndIntegersBecomeHeaders) {
  using amqp::Value;
  EXPECT_EQ(message_head_of({{"a", Value::int32(-7)},
                             {"b", Value::boolean(true)},
                             {"c", Value{'B', std::int64_t{200}}},
                             {"d", Value::array({})},
                             {"e", Value::text("t")}},
                            {.delivery_mode = 1, .reply_to = "answers"}),
            "a:-7\nc:200\ne:t\nreply-to:/reply-queue/answers\npersistent:1\n\n");
}

TEST(StompMessages, NoHeaderPassesForOneOfTheBroker) {
  amqp::Table forged;
  for (const char* name : {"ack", "content-length", "content-type", "destination", "message-id",
                           "redelivered", "subscription", "user-id"})
    forged.append(name, amqp::Value::text("9"));
  EXPECT_EQ(message_head_of(forged, {.content_type = "real"}), "content-type:real\n\n");
}

TEST(StompMessages, AMessageIdIsReadFromItsEnd) {
  const StompMessageId id = parse_stomp_message_id("T_a@@b@@session-1@@12").value();
  EXPECT_EQ(id.consumer_tag, "T_a@@b");
  EXPECT_EQ(id.session, "session-1");
  EXPECT_EQ(id.tag, 12u);
  for (const char* malformed : {"", "7", "a@@7", "a@@s@@", "a@@s@@0", "a@@s@@x"})
    EXPECT_FALSE(parse_stomp_message_id(malformed)) << malformed;
}

// RabbitMQ 4.3.6 has given these names.
TEST(StompDeclarations, ADurableSubscriptionHasRabbitMqsQueueName) {
  EXPECT_EQ(durable_subscription_queue("prices.*", "sub-0"),
            "stomp-subscription-Lx9NBhzgi3RoDUpsbvHRyg");
  EXPECT_EQ(durable_subscription_queue("", "\xC3\xBC"),
            "stomp-subscription-p23-0UVLexrUTVaSE5oOLQ");
}

TEST(StompDeclarations, FlagsHaveRabbitMqsDefaults) {
  const auto flags = [](bool is_topic, StompHeaders headers) {
    QueueRecord queue;
    EXPECT_FALSE(
        describe_subscription_queue({.headers = std::move(headers)}, is_topic, "k", queue));
    return std::string(queue.durable ? "D" : "") + (queue.exclusive ? "E" : "") +
           (queue.auto_delete ? "A" : "");
  };
  EXPECT_EQ(flags(true, {}), "EA");
  EXPECT_EQ(flags(true, {{"durable", "true"}}), "DA");
  EXPECT_EQ(flags(true, {{"persistent", "true"}, {"auto-delete", "false"}}), "D");
  EXPECT_EQ(flags(false, {{"durable", "true"}, {"auto-delete", "false"}}), "E");
  EXPECT_EQ(flags(false, {{"durable", "true"}, {"exclusive", "false"}}), "DA");
}

TEST(StompDeclarations, ATransientMessageDoesNotMakeItsQueueExclusive) {
  QueueRecord queue;
  ASSERT_FALSE(describe_named_queue(
      {.command = stomp::Command::kSend, .headers = {{"persistent", "false"}}}, queue));
  EXPECT_TRUE(queue.durable && !queue.exclusive && !queue.auto_delete);
}

TEST(StompDeclarations, StreamOffsetsGetTheTypesOfAmqp) {
  const auto offset = [](std::string_view text) {
    amqp::Table arguments;
    const auto error = describe_consumer({.headers = {{"x-stream-offset", text}}}, arguments);
    return error ? amqp::Value::void_value() : *arguments.find("x-stream-offset");
  };
  EXPECT_EQ(offset("first"), amqp::Value::text("first"));
  EXPECT_EQ(offset("offset=12"), amqp::Value::int64(12));
  EXPECT_EQ(offset("timestamp=12"), amqp::Value::timestamp(12));
  EXPECT_EQ(offset("offset=x"), amqp::Value::void_value());
}

TEST(StompMessages, TheFieldsThatGrowMostFitTheRoomOfAHead) {
  for (const std::size_t size : {0U, 1U, 255U}) {
    const std::string colons(size, ':'), slashes(size, '/');
    amqp::PropertyList properties{.delivery_mode = 2, .priority = 255, .timestamp = UINT64_MAX};
    for (const KnownHeader& each : kKnownHeaders) {
      if (each.text) properties.*each.text = colons;
    }
    std::string table, header;
    for (std::size_t name = 1; name <= size; ++name)
      table.append({'\1', static_cast<char>(name), 'l', '\x80'}).append(7, '\0');
    properties.headers = table;
    amqp::encode_content_header(header, size, properties);
    MessageBuilder message(slashes, slashes, header, size, true);
    message.append(colons);
    EXPECT_THAT(message_head_of(*message.finish(), true, UINT64_MAX),
                testing::HasSubstr("\ntimestamp:18446744073709551615\npriority:255\n"));
  }
}

TEST(StompMessages, AMessageIdIsSplitAtItsLastTwoSeparators) {
  const StompMessageId id = parse_stomp_message_id("T_a@@b@@@s@t@@7").value_or(StompMessageId{});
  EXPECT_EQ(id.consumer_tag, "T_a@@b@");
  EXPECT_EQ(id.session, "s@t");
  for (const char* text : {"", "@", "@@", "@@7", "@@@7", "a@s@@7"})
    EXPECT_FALSE(parse_stomp_message_id(text)) << text;
}

}  // namespace
}  // namespace coney
