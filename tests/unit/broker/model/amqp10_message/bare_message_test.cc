// A message that was published with AMQP 1.0, as a consumer of 1.0 gets it.

#include "broker/model/amqp10_message/annotations.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/cc_header.h"
#include "broker/model/message/counted_message.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/stored_message.h"
#include "broker/model/message/waiting_message.h"
#include "broker/model/trace/broker_event.h"
#include "tests/fuzz/amqp10_message_entry.h"
#include "tests/unit/broker/model/amqp10_message/messages.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::amqp10_messages {
namespace {

MessageRef from_disk(const MessageRef& message) {
  const StoredMessage stored(*message);
  EXPECT_LE(stored.prefix().front(), 5) << "release 0.3.0 knows the version";
  return StoredMessage::decode(std::string(stored.prefix()).append(stored.data()), true);
}

MessageRef rejected(const MessageRef& message, std::string_view queue, std::uint64_t time) {
  return after_death(*message, {.queue = queue,
                                .time = time / 1000,
                                .exchange = "x",
                                .milliseconds = static_cast<std::uint16_t>(time % 1000)});
}

MessageRef with_new_key(const MessageRef& message) {
  return after_death(*message, {.queue = "q", .exchange = "x", .routing_key = "new"});
}

TEST(Amqp10BareMessage, OutlastsEveryChangeOfTheMessage) {
  using Change = MessageRef (*)(const MessageRef&);
  const Change changes[] = {
      from_disk,
      [](const MessageRef& m) { return begin_wait(*m, QueuePurpose::kDelay, 1); },
      [](const MessageRef& m) { return end_wait(*m, QueuePurpose::kDelay); },
      [](const MessageRef& m) { return rejected(m, "q", 1000); },
      with_new_key,
      from_disk,
      [](const MessageRef& m) { return revived(*m, last_death(*m).value()); },
      [](const MessageRef& m) { return counted_message(*m, {1, 2}); },
      [](const MessageRef& m) { return with_annotations(*m, map({sym("x-a"), yes})); },
      [](const MessageRef& m) { return MessageDraft(*m).finish(); }};
  const std::string front =
      properties({{kId, uuid}}) + application({str("z"), yes, str("a"), uuid});
  const std::string outer = header({yes}) + annotations({sym("x-delay"), number(5)});
  const std::string short_data = described(sym(amqp10::kData.name), "\xa0\1s");
  const std::string sequence = section(amqp10::kSequence, list({yes}));
  const std::string no_data = section(amqp10::kData, bin(""));
  const std::string messages[] = {data,
                                  no_data,
                                  front + data + footer,
                                  front + no_data + short_data + data + no_data + footer,
                                  section(amqp10::kAmqpValue, str("text")) + footer,
                                  front + sequence + sequence};
  for (const std::string& bare : messages) {
    for (const bool unwraps : {false, true}) {
      MessageRef message = published(outer + bare, {.unwraps_values = unwraps});
      for (const Change change : changes) {
        message = change(message);
        ASSERT_EQ(hex(Delivered(message).bare_and_footer()), hex(bare));
      }
    }
  }
}

TEST(Amqp10BareMessage, HasItsPayloadOnlyOnce) {
  const std::string piece = section(amqp10::kData, bin(std::string(5000, 'a')));
  EXPECT_LT(published(piece + piece)->size(), 10'100U);
  EXPECT_LT(published(section(amqp10::kAmqpValue, str(std::string(5000, 'a'))))->size(), 5100U);
}

TEST(Amqp10BareMessage, ObjectsKeepNothingOfTheMessageBefore) {
  const Amqp10Config config;
  PublishedSections publisher(config);
  DeliveredSections consumer(config);
  const auto pass = [&](const std::string& payload) {
    EXPECT_EQ(publisher.take(payload), std::nullopt);
    const MessageRef message = publisher.make("x", "k");
    consumer.take(*message, {});
    return std::string(message->bytes()).append(consumer.front()).append(consumer.back());
  };
  const std::string plain = pass(data);
  pass(header({yes, fixed(code::kUbyte, 1), fixed(code::kUint, 2)}) +
       annotations({sym("x-exchange"), yes, sym("x-cc"), list({str("a")})}) +
       properties({{kReplyTo, str("amq.rabbitmq.reply-to")}, {kTo, str("to")}}) +
       application({str("a"), bin(std::string(200'000, 'a'))}) + data + data + footer);
  EXPECT_EQ(pass(data), plain);
  EXPECT_TRUE(publisher.is_plain());
  EXPECT_EQ(publisher.to(), std::nullopt);
}

TEST(Amqp10Delivery, TakesItsCountsFromTheQueueAndNotFromThePublisher) {
  const MessageRef message = published(
      header({yes, fixed(code::kUbyte, 7), fixed(code::kUint, 9), yes, fixed(code::kUint, 5)}) +
      annotations({sym("x-exchange"), str("forged"), sym("x-acquired-count"), number(9),
                   sym("x-stream-offset"), number(9), sym("x-routing-key"), yes}) +
      data);
  EXPECT_EQ(shown(Delivered(message)->header), "[true ubyte(7) uint(9) true uint(0)]");
  const Delivered again(message, {false, 1, 2, 3});
  EXPECT_EQ(shown(again->header), "[true ubyte(7) uint(9) false uint(1)]");
  EXPECT_EQ(again.own_annotations(),
            "{:x-acquired-count long(2), :x-delivery-count long(1), :x-stream-offset long(3)}");
}

TEST(Amqp10Delivery, LacksTheDeliveryAnnotations) {
  const std::string hop = section(amqp10::kDeliveryAnnotations, map({sym("x-hop"), yes}));
  EXPECT_TRUE(Delivered(published(hop + data))->delivery_annotations.is_null());
}

TEST(Amqp10Delivery, HasTheBrokersHeadersAsAnnotations) {
  const MessageRef message = published(annotations({sym("x-delay"), number(5), sym("x-id"), uuid}) +
                                       application({str("x-own"), yes}) + data);
  const MessageRef delayed =
      end_wait(*begin_wait(*message, QueuePurpose::kDelay, 1), QueuePurpose::kDelay);
  EXPECT_EQ(Delivered(delayed).own_annotations(),
            "{:x-id " + shown(amqp10::Value::of(uuid)) + ", :x-delay int(-5)}");
}

TEST(Amqp10DeadLetter, TellsItsDeathsAndLosesItsTtl) {
  const MessageRef message =
      published(header({yes, null_value, fixed(code::kUint, 9)}) +
                annotations({sym("x-cc"), list({str("cc")}), sym("x-opt-deaths"),
                             array({map({sym("queue"), str("forged")})}),
                             sym("x-first-death-queue"), str("forged")}) +
                data);
  const Delivered dead(rejected(rejected(rejected(message, "a", 1001), "b", 2002), "a", 3003));
  EXPECT_EQ(shown(dead->header), "[true null null false uint(0)]");
  EXPECT_EQ(dead.annotation("x-opt-deaths"),
            "array[{:ttl uint(9), :queue 'a', :reason :rejected, :count ulong(2), "
            ":first-time time(1001), :last-time time(3003), :exchange 'x', "
            ":routing-keys array['k' 'cc']} "
            "{:queue 'b', :reason :rejected, :count ulong(1), :first-time time(2002), "
            ":last-time time(2002), :exchange 'x', :routing-keys array['k' 'cc']}]");
  EXPECT_EQ(dead.annotation("x-first-death-queue"), "'a'");
  EXPECT_EQ(dead.annotation("x-last-death-reason"), "'rejected'");
  EXPECT_EQ(dead.annotation("x-death"), "none");
}

TEST(Amqp10DeadLetter, ANewKeyEndsTheKeysOfCcForGood) {
  const MessageRef message = published(annotations({sym("x-cc"), list({str("cc")})}) + data);
  using Keys = std::vector<std::string_view>;
  EXPECT_EQ(routing_keys_of(*from_disk(rejected(message, "q", 0))), (Keys{"k", "cc"}));
  const MessageRef dead = from_disk(with_new_key(message));
  EXPECT_EQ(routing_keys_of(*dead), Keys{"new"});
  EXPECT_EQ(routing_keys_of(*from_disk(rejected(dead, "q", 0))), Keys{"new"});
  EXPECT_EQ(Delivered(dead).annotation("x-cc"), "['cc']");
}

TEST(Amqp10Trailer, IsNoListOfBlindCopies) {
  const MessageRef message = published(data);
  std::vector<std::string_view> keys;
  append_routing_keys(message->trailer(), keys);
  EXPECT_TRUE(keys.empty());
  std::string forged("\3BCCA");
  amqp::Encoder(forged).long_string(message->trailer());
  EXPECT_TRUE(amqp::CanonicalTable().read(forged)) << "a publisher of 0-9-1 is refused";
}

TEST(MessageCopy, ANewKeyDropsEveryOtherTrailer) {
  const MessageRef message = with_trailer(*of_091({}), {.topic = "a.b"});
  MessageCopy copy(*message);
  EXPECT_EQ(copy.finish()->trailer(), message->trailer());
  copy.readdress("new");
  EXPECT_EQ(copy.finish()->trailer(), "");
}

TEST(AddedAnnotations, ReplaceTheMessagesOwnAndKeepTheirTypes) {
  const MessageRef message =
      published(annotations({sym("x-a"), str("old"), sym("x-b"), str("kept")}) + data);
  const MessageRef annotated = with_annotations(*message, map({sym("x-a"), array({sym("new")})}));
  EXPECT_EQ(Delivered(annotated).own_annotations(), "{:x-b 'kept', :x-a array[:new]}");
  EXPECT_EQ(headers_of(annotated), "x-a=A:53000000036e6577 x-b=S:kept");
}

TEST(AddedAnnotations, ReachAMessageOfAnotherProtocol) {
  const MessageRef annotated = with_annotations(*of_091({}, {{"a", amqp::Value::text("b")}}),
                                                map({str("x-why"), str("late")}));
  EXPECT_EQ(headers_of(annotated), "a=S:b x-why=S:late");
  EXPECT_EQ(Delivered(annotated).own_annotations(), "{:x-why 'late'}");
}

TEST(AddedAnnotations, ChangeNeitherDeathsNorRoutes) {
  for (const MessageRef& message : {published(data), of_091({})}) {
    const MessageRef dead = rejected(message, "q", 1000);
    const MessageRef annotated = with_annotations(
        *dead, map({sym("x-death"), list({}), sym("x-opt-deaths"), yes, sym("x-last-death-queue"),
                    str("forged"), sym("x-cc"), list({str("cc")})}));
    EXPECT_TRUE(annotated->has_died());
    EXPECT_EQ(routing_keys_of(*annotated).size(), 1U);
    for (const char* key : {"x-opt-deaths", "x-last-death-queue"})
      EXPECT_EQ(Delivered(annotated).annotation(key), Delivered(dead).annotation(key));
  }
}

TEST(AddedAnnotations, AreChecked) {
  for (const std::string& good : {std::string(), null_value, map({sym("x-a"), uuid})})
    EXPECT_EQ(check_annotations(good), std::nullopt) << hex(good);
  for (const std::string& bad :
       {list({}), map({sym("x-a")}), map({sym("a"), yes}), map({number(1), yes}), std::string("\1"),
        map({sym("x-a"), bin(std::string(limit::kAddedAnnotations, 'a'))})})
    EXPECT_TRUE(check_annotations(bad)) << hex(bad.substr(0, 20));
}

TEST(AddedAnnotations, MergeWithinTheirLimit) {
  const std::string merged = merged_annotations(map({sym("x-a"), number(1), sym("x-b"), number(1)}),
                                                map({sym("x-b"), number(2)}));
  EXPECT_EQ(shown(amqp10::Value::of(merged)), "{:x-a long(1), :x-b long(2)}");
  std::string all;
  for (int n = 0; n != 100; ++n)
    all = merged_annotations(all, map({sym("x-" + std::to_string(n)), bin(std::string(999, 'a'))}));
  EXPECT_LE(all.size(), limit::kAddedAnnotations);
  EXPECT_TRUE(amqp10::Value::of(all).find("x-99"));
}

TEST(MessageFields, AreThoseOfADelivery) {
  MessageFields fields;
  for (const MessageRef& message :
       {published(header({yes}) + annotations({sym("x-a"), yes}) +
                  properties({{kGroup, str("g")}}) + application({str("b"), yes}) + data),
        of_091({.delivery_mode = 2, .app_id = "g"},
               {{"x-a", amqp::Value::boolean(true)}, {"b", amqp::Value::boolean(true)}})}) {
    fields.take(*message);
    EXPECT_TRUE(fields.header().durable);
    EXPECT_EQ(fields.properties().group_id, "g");
    EXPECT_EQ(shown(fields.application_properties()), "{'b' true}");
    EXPECT_EQ(shown(fields.message_annotations()),
              "{:x-routing-key 'k', :x-exchange 'x', :x-a true}");
  }
  const MessageRef plain = published(data);
  fields.take(*plain);
  EXPECT_EQ(fields.properties().group_id, std::nullopt);
  EXPECT_TRUE(fields.application_properties().is_null());
}

TEST(Amqp10Event, HasItsFieldsAsAnnotations) {
  const BrokerEvent event{"queue.created", with_fields({{"auto_delete", true},
                                                        {"x-own", std::vector<std::string>{"a"}}})};
  const Delivered delivered(event.amqp10_message(1001, true));
  EXPECT_EQ(delivered.annotation("x-opt-auto-delete"), "true");
  EXPECT_EQ(delivered.annotation("x-own"), "['a']");
  EXPECT_EQ(shown(delivered->properties),
            "[null null null null null null null null null time(1001)]");
  const MessageRef for_old_nodes = event.amqp10_message(1001, false);
  EXPECT_EQ(for_old_nodes->trailer(), "");
  EXPECT_EQ(Delivered(for_old_nodes).annotation("x-opt-auto-delete"), "true");
}

TEST(FuzzSeeds, Amqp10Messages) {
  run_seeds("amqp10_message", fuzz::amqp10_message);
}

}  // namespace
}  // namespace coney::amqp10_messages
