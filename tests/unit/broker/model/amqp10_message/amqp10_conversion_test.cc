// Conversions between AMQP 1.0 and the other protocols. The expected values are those of RabbitMQ
// 4.3.6, unless a test says otherwise.

#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/message_options.h"
#include "broker/protocols/mqtt/message_conversion.h"
#include "broker/queue/stream/filter_summary.h"
#include "tests/unit/broker/model/amqp10_message/messages.h"

namespace coney::amqp10_messages {
namespace {

using namespace std::string_literals;

// ---- from 1.0 to 0-9-1 ----

std::string header_for(const std::string& value) {
  return headers_of(published(application({str("k"), value}) + data));
}

std::string refusal_of(const std::string& payload) {
  const Amqp10Config config;
  PublishedSections sections(config);
  return sections.take(payload) ? std::string(sections.condition()) : "none";
}

TEST(Amqp10To091, ConvertsTheHeaderAndTheProperties) {
  const MessageRef message =
      published(header({yes, fixed(code::kUbyte, 3), fixed(code::kUint, 60000)}) +
                annotations({sym("x-basic-type"), str("kind")}) +
                properties({{kId, uuid},
                            {kUser, bin("guest")},
                            {kSubject, str("lost")},
                            {kReplyTo, str("/queues/a%20b")},
                            {kCause, fixed(code::kUlong, 42)},
                            {kType, sym("text/plain")},
                            {kEncoding, sym("gzip")},
                            {kCreated, fixed(code::kTimestamp, 5999)},
                            {kGroup, str("group")}}) +
                data);
  const amqp::PropertyList expected{"text/plain", "gzip",   {}, 2,      3,       "42",   "a b",
                                    "60000",      uuid_urn, 5,  "kind", "guest", "group"};
  EXPECT_EQ(message->header(), of_091(expected)->header());
  EXPECT_TRUE(message->persistent());
  EXPECT_EQ(message_expiration(*message), 60000);
  EXPECT_EQ(message_priority(*message), 3);
  EXPECT_EQ(published(header({fixed(code::kFalse)}) + data)->header(), of_091({})->header());
}

TEST(Amqp10To091, AnnotationsStandInForTheFieldsThatTheHeaderLacks) {
  const std::string basic =
      annotations({sym("x-basic-delivery-mode"), fixed(code::kUbyte, 2), sym("x-basic-priority"),
                   fixed(code::kUbyte, 3), sym("x-basic-expiration"), str("50")});
  EXPECT_EQ(published(basic + data)->header(),
            of_091({.delivery_mode = 2, .priority = 3, .expiration = "50"})->header());
  const std::string own =
      header({fixed(code::kFalse), fixed(code::kUbyte, 1), fixed(code::kUint, 9)});
  EXPECT_EQ(published(own + basic + data)->header(),
            of_091({.priority = 1, .expiration = "9"})->header());
}

TEST(Amqp10To091, ConvertsEveryType) {
  const std::pair<std::string, const char*> cases[] = {
      {null_value, "k=V:"},
      {fixed(code::kBoolean, 2), "k=t:01"},
      {fixed(code::kUbyte, 200), "k=B:c8"},
      {fixed(code::kByte, 0xff), "k=b:ff"},
      {fixed(code::kUshort, 1), "k=u:0001"},
      {fixed(code::kShort, 0xfffe), "k=s:fffe"},
      {fixed(code::kUint0), "k=i:00000000"},
      {fixed(code::kSmallInt, 0xfc), "k=I:fffffffc"},
      {fixed(code::kSmallLong, 0xff), "k=l:ffffffffffffffff"},
      {fixed(code::kUlong, 0x8000000000000005), "k=l:8000000000000005"},
      {fixed(code::kFloat, 0x3fc00000), "k=f:3fc00000"},
      {fixed(code::kDouble, 0x4000000000000000), "k=d:4000000000000000"},
      {fixed(code::kTimestamp, 5999), "k=T:0000000000000005"},
      {bin("\xff"), "k=S:\xff"},
      {str("\xff"), "k=S:\xff"},
      {sym("s"), "k=S:s"},
      {list({yes, null_value}), "k=A:740156"},
      {array({fixed(code::kUbyte, 1), fixed(code::kUbyte, 2)}), "k=A:42014202"},
      {map({sym("b"), yes, str("a"), null_value}), "k=F:01627401016156"},
      {fixed(code::kDecimal32, 1), ""},
      {fixed(code::kDouble, 0x7ff8000000000000), ""}};
  for (const auto& [value, expected] : cases) EXPECT_EQ(header_for(value), expected);
}

TEST(Amqp10To091, ConvertsOrDropsWhatMakesRabbitMqCloseTheConsumersConnection) {
  EXPECT_EQ(header_for(uuid), "k=S:" + uuid_urn);
  EXPECT_EQ(header_for(fixed(code::kChar, 0xe9)), "k=S:é");
  EXPECT_EQ(header_for(fixed(code::kChar, 0x1f407)), "k=S:🐇");
  for (const std::string& value :
       {described(sym("a"), yes), map({number(1), yes}), map({str(std::string(256, 'k')), yes}),
        list({yes, fixed(code::kDecimal32, 1)}), fixed(code::kChar, 0xd800),
        array(std::vector(200, null_value))})
    EXPECT_EQ(header_for(value), "") << hex(value);
  const MessageRef long_type = published(properties({{kType, sym(std::string(256, 'a'))}}) + data);
  EXPECT_EQ(property_list_of(*long_type).content_type, std::nullopt);
}

TEST(Amqp10To091, NestsNoDeeperThanTablesMay) {
  for (int levels = 1; levels != amqp10::kMaxNesting; ++levels) {
    const MessageRef message =
        published(application({str("a"), nested_lists(levels), str("b"), yes}) + data);
    EXPECT_EQ(MessageDraft(*message).headers.size(), levels <= 30 ? 2U : 1U) << levels;
  }
}

TEST(Amqp10To091, SortsHeadersAndPrefersAnnotationsThenIds) {
  const MessageRef message = published(
      annotations({sym("x-z"), str("annotation"), sym("x-death"), yes, sym("x-exchange"), yes,
                   sym("x-opt-rabbitmq-received-time"), fixed(code::kTimestamp, 1)}) +
      properties({{kId, bin("i")}}) +
      application({str("x-z"), yes, str("x-message-id"), yes, str("a"), str("first"), str("a"), yes,
                   sym("symbol"), yes, str(std::string(256, 'k')), yes}) +
      data);
  EXPECT_EQ(headers_of(message),
            "a=S:first timestamp_in_ms=l:0000000000000001 x-message-id=S:i x-z=S:annotation");
}

TEST(Amqp10To091, AnIdThatIsTooLongBecomesAHeader) {
  const std::string id(256, 'a');
  const MessageRef message = published(properties({{kCause, str(id)}}) + data);
  EXPECT_EQ(property_list_of(*message).correlation_id, std::nullopt);
  EXPECT_EQ(headers_of(message), "x-correlation-id=S:" + id);
}

TEST(Amqp10To091, OnlyTheAddressOfAQueueBecomesItsName) {
  const std::pair<std::string, std::string> cases[] = {
      {"/queues/q", "q"},
      {"/exchanges/x/k", "/exchanges/x/k"},
      {"amq.rabbitmq.reply-to", "amq.rabbitmq.reply-to"},
      {"/queues/a/b", "none"},
      {"/queues/%zz", "none"},
      {std::string(256, 'a'), "none"}};
  for (const auto& [address, expected] : cases) {
    const MessageRef message = published(properties({{kReplyTo, str(address)}}) + data);
    EXPECT_EQ(property_list_of(*message).reply_to.value_or("none"), expected);
  }
}

TEST(Amqp10To091, OnlyDataSectionsLoseTheirEncoding) {
  EXPECT_EQ(published(data + data + footer)->body(), "datadata");
  const std::string text = section(amqp10::kAmqpValue, str("text")) + footer;
  EXPECT_EQ(published(text)->body(), text);
  EXPECT_EQ(property_list_of(*published(text)).type, "amqp-1.0");
}

TEST(Amqp10To091, TheSettingUnwrapsStringsAndBytes) {
  const Amqp10Config config{.unwraps_values = true};
  for (const std::string& value : {str("text"), bin("text")}) {
    const MessageRef message = published(section(amqp10::kAmqpValue, value) + footer, config);
    EXPECT_EQ(message->body(), "text");
    EXPECT_EQ(property_list_of(*message).type, std::nullopt);
  }
  const std::string other = section(amqp10::kAmqpValue, number(1));
  EXPECT_EQ(published(other, config)->body(), other);
}

TEST(Amqp10To091, DeathsBecomeTheHeader) {
  const std::string death =
      map({sym("queue"), str("q"), sym("reason"), sym("expired"), sym("first-time"),
           fixed(code::kTimestamp, 5999), sym("routing-keys"), array({str("key")})});
  const MessageRef message = published(annotations({sym("x-opt-deaths"), array({death})}) + data);
  const LastDeath last = last_death(*message).value();
  EXPECT_EQ(std::tie(last.queue, last.reason, last.time, last.routing_key),
            std::tuple("q", "expired", 5U, "key"));
  EXPECT_FALSE(message->has_died());
}

TEST(Amqp10Publishing, OnlyTheAnnotationAddsRoutes) {
  const std::string keys = list({str("cc")});
  EXPECT_EQ(routing_keys_of(*published(annotations({sym("x-cc"), keys}) + data)).size(), 2U);
  EXPECT_EQ(headers_of(published(application({str("CC"), keys, str("BCC"), yes}) + data)), "");
  EXPECT_EQ(headers_of(published(annotations({sym("x-cc"), null_value}) + data)), "");
}

TEST(Amqp10Publishing, WhatNeedsACheckIsNotPlain) {
  const auto is_plain = [](const std::string& payload) {
    const Amqp10Config config;
    PublishedSections sections(config);
    return !sections.take(payload) && sections.is_plain();
  };
  EXPECT_TRUE(is_plain(header({yes}) + properties({{kId, uuid}}) + data));
  EXPECT_FALSE(is_plain(annotations({sym("x-cc"), list({})}) + data));
  EXPECT_FALSE(is_plain(properties({{kUser, bin("")}}) + data));
  EXPECT_FALSE(is_plain(header({yes, null_value, fixed(code::kUint0)}) + data));
}

TEST(Amqp10Publishing, ARefusalHasItsCondition) {
  for (const std::string& key : {sym("plain"), str("x-string"), fixed(code::kUlong, 4)}) {
    EXPECT_EQ(refusal_of(annotations({key, yes}) + data), "amqp:decode-error");
    EXPECT_EQ(refusal_of(section(amqp10::kDeliveryAnnotations, map({key, yes})) + data),
              "amqp:decode-error");
  }
  EXPECT_EQ(refusal_of(header({number(1)}) + data), "amqp:decode-error");
  EXPECT_EQ(refusal_of(properties({{kUser, str("guest")}}) + data), "amqp:decode-error");
  for (const std::string& keys : {str("a"), array({str("a")}), list({sym("a")})})
    EXPECT_EQ(refusal_of(annotations({sym("x-cc"), keys}) + data), "amqp:invalid-field");
  EXPECT_EQ(refusal_of(properties({{kUser, bin(std::string(256, 'a'))}}) + data),
            "amqp:unauthorized-access");
}

TEST(Amqp10Publishing, TheStoredHeaderFitsAFrameWhileRoutingSeesEveryProperty) {
  Items entries{str("large"), bin(std::string(200'000, 'a'))};
  for (int n = 0; n != 30'000; ++n) entries.insert(entries.end(), {str(std::to_string(n)), yes});
  const std::string bare = application(entries) + data;
  const std::string payload = annotations({sym("x-stream-filter-value"), str("red")}) + bare;
  const Amqp10Config config;
  PublishedSections sections(config);
  ASSERT_EQ(sections.take(payload), std::nullopt);
  EXPECT_EQ(read_headers(sections.properties().headers.value()).size(), 30'002U);
  const MessageRef message = sections.make("x", "k");
  EXPECT_LT(message->header().size(), 131'072U - 4096);
  EXPECT_EQ(filter_value(*message), "red");
  EXPECT_TRUE(Delivered(after_death(*message, {.queue = "q"})).bare_and_footer() == bare);
}

// ---- from 0-9-1 to 1.0 ----

TEST(Amqp10From091, ConvertsTheProperties) {
  const Delivered got(of_091({"text/plain",
                              "gzip",
                              {},
                              2,
                              3,
                              uuid_urn,
                              "a b",
                              "60000",
                              "id",
                              5,
                              "kind",
                              "guest",
                              "app",
                              "lost"}));
  EXPECT_EQ(shown(got->header), "[true ubyte(3) uint(60000) true uint(0)]");
  EXPECT_EQ(shown(got->properties),
            "['id' bin(6775657374) null null '/queues/a%20b' "
            "uuid(550e8400e29b41d4a716446655440000) :text/plain :gzip null time(5000) 'app']");
  EXPECT_EQ(got.own_annotations(), "{:x-basic-type 'kind'}");
  EXPECT_EQ(Delivered(of_091({})).bare_and_footer(), "\0\x53\x75\xa0\4data"s);
  EXPECT_EQ(Delivered(of_091({}, {}, std::string(256, 'a')))->first_body.data().size(), 256U);
}

TEST(Amqp10From091, SplitsTheHeaders) {
  using amqp::Value;
  const Value table = Value::table({{"k", Value::int32(1)}});
  const Delivered got(of_091({}, {{"CC", Value::array({Value::text("cc")})},
                                  {"byte", {'b', std::int64_t{-1}}},
                                  {"bytes", {'x', "a"}},
                                  {"nul", Value::text("a\0"s)},
                                  {"table", table},
                                  {"time", Value::timestamp(5)},
                                  {"x-exchange", Value::text("forged")},
                                  {"x-table", table}}));
  EXPECT_EQ(shown(got->application_properties),
            "{'byte' byte(-1), 'bytes' bin(61), 'nul' bin(6100), 'time' time(5000)}");
  EXPECT_EQ(got.own_annotations(), "{:x-cc ['cc'], :x-table {:k int(1)}}");
}

TEST(Amqp10From091, ALongStringIsTextUpTo4096Bytes) {
  for (const std::size_t size : {4096, 4097}) {
    const Delivered got(of_091({}, {{"k", amqp::Value::text(std::string(size, 'a'))}}));
    EXPECT_EQ(got->application_properties.find("k").value().type(),
              size == 4096 ? amqp10::Type::kString : amqp10::Type::kBinary);
  }
}

// RabbitMQ closes the connection, or sends what clients cannot decode.
TEST(Amqp10From091, SendsOnlyValidValues) {
  const Delivered got(
      of_091({.content_type = "é", .expiration = "4294967296", .message_id = "\xff"},
             {{"d", {'D', amqp::Decimal{1, 15}}}, {"x-é", {}}, {"\xff", {}}}));
  EXPECT_EQ(shown(got->header), "[false null uint(4294967295) true uint(0)]");
  EXPECT_EQ(shown(got->properties), "[bin(ff)]");
  EXPECT_EQ(shown(got->application_properties), "{'d' double(3ff8000000000000)}");
  EXPECT_EQ(got.own_annotations(), "{}");
}

// RabbitMQ takes any sections from such a body, and so also a user id that nobody has checked.
TEST(Amqp10From091, AnEncodedBodyMayHoldOnlyBodyAndFooter) {
  const std::string value = section(amqp10::kAmqpValue, yes) + footer;
  EXPECT_EQ(Delivered(of_091({.type = "amqp-1.0"}, {}, value)).bare_and_footer(), value);
  for (const std::string& body : {"junk"s, ""s, properties({{kUser, bin("admin")}}) + value})
    EXPECT_EQ(Delivered(of_091({.type = "amqp-1.0"}, {}, body))->first_body.data(), body);
}

TEST(Amqp10From091, OnlyTheBrokersDeathsBecomeTheAnnotation) {
  const MessageRef message = of_091({}, {{"x-death", amqp::Value::array({})}});
  EXPECT_EQ(Delivered(message).own_annotations(), "{:x-death []}");
  EXPECT_EQ(Delivered(after_death(*message, {.queue = "q", .time = 5})).annotation("x-opt-deaths"),
            "array[{:queue 'q', :reason :rejected, :count ulong(1), :first-time time(5000), "
            ":last-time time(5000), :exchange 'x', :routing-keys array['k']}]");
}

TEST(Amqp10Values, ArgumentsGoBothWays) {
  const std::string bytes = map({str("a"), list({number(1), str("b")}), str("c"), map({})});
  std::string back;
  amqp10::Writer to(back);
  write_as_amqp10(to, to_amqp091(amqp10::Value::of(bytes)).value());
  EXPECT_EQ(shown(amqp10::Value::of(back)), "{'a' [long(1) 'b'], 'c' {}}");
  EXPECT_EQ(to_amqp091(amqp10::Value::of(described(yes, yes))), std::nullopt);
}

// ---- MQTT ----

std::string mqtt_properties_of(const MessageRef& message) {
  std::string bytes;
  MqttView(*message).append_properties(bytes, {});
  return bytes;
}

TEST(Amqp10ToMqtt, ConvertsPropertiesAndSimpleValues) {
  const MessageRef message = published(
      annotations({sym("x-z"), str("a"), sym("x-list"), list({})}) +
      properties(
          {{kReplyTo, str("/exchanges/amq.topic/a.b%20c")}, {kCause, uuid}, {kType, sym("t")}}) +
      application({str("z"), null_value, str("bytes"), bin("b"), str("time"),
                   fixed(code::kTimestamp, 5000), str("real"), fixed(code::kFloat, 0x3fc00000),
                   str("true"), yes, str("bad"), str("\xff")}) +
      data);
  std::string expected;
  mqtt::PropertyWriter to(expected);
  to.binary(mqtt::Property::kContentType, "t");
  to.binary(mqtt::Property::kResponseTopic, "a/b c");
  to.binary(mqtt::Property::kCorrelationData, uuid_urn);
  to.user("x-z", "a");
  to.user("z", "");
  to.user("time", "5");
  to.user("real", "1.50000000000000000000e+00");
  to.user("true", "true");
  EXPECT_EQ(mqtt_properties_of(message), expected);
}

TEST(Amqp10ToMqtt, OnlyATopicOfItsExchangeIsAResponseTopic) {
  for (const char* address :
       {"/queues/q", "/exchanges/other/a", "/exchange/amq.topic/a", "/exchanges/amq.topic/%23"})
    EXPECT_EQ(mqtt_properties_of(published(properties({{kReplyTo, str(address)}}) + data)), "");
}

TEST(Amqp10ToMqtt, AValueIsMarkedAsEncodedOrAsText) {
  const std::string text = section(amqp10::kAmqpValue, str("text"));
  EXPECT_EQ(mqtt_properties_of(published(text)), "\3\0\x19message/vnd.rabbitmq.amqp"s);
  EXPECT_EQ(mqtt_properties_of(published(text, {.unwraps_values = true})), "\1\1");
}

TEST(Amqp10FromMqtt, ConvertsThePropertiesOfVersion5) {
  std::string bytes(1, '\0');
  mqtt::PropertyWriter to(bytes);
  bytes += "\1\1";
  to.u32(mqtt::Property::kMessageExpiry, 60);
  to.binary(mqtt::Property::kContentType, "t");
  to.binary(mqtt::Property::kResponseTopic, "a/b c");
  to.binary(mqtt::Property::kCorrelationData, "\xff");
  for (const char* key : {"z", "CC", "z", "x-b", "x-é"}) to.user(key, std::to_string(bytes.size()));
  bytes[0] = static_cast<char>(bytes.size() - 1);
  mqtt::Publish publish;
  publish.topic = "k";
  publish.payload = "text";
  publish.qos = 1;
  mqtt::Reader from(bytes);
  ASSERT_FALSE(publish.properties.read(from, ~mqtt::PropertySet{0}));
  const MqttConfig config{.exchange = "x"};
  const MessageRef message = ConvertedPublish(config, publish, {}).message();
  const Delivered got(message);
  EXPECT_EQ(shown(got->header), "[true null null true uint(0)]");
  EXPECT_EQ(got.own_annotations(), "{:x-b '49'}");
  EXPECT_EQ(shown(got->properties), "[null null null null '/exchanges/x/a.b%20c' bin(ff) :t]");
  EXPECT_EQ(shown(got->application_properties), "{'z' '24', 'CC' '32'}");
  EXPECT_EQ(shown(got->first_body), "bin(74657874)");
  EXPECT_EQ(Delivered(after_death(*message, {.queue = "q", .exchange = "dead"})).bare_and_footer(),
            got.bare_and_footer());
}

}  // namespace
}  // namespace coney::amqp10_messages
