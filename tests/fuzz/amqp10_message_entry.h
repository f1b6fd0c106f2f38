#pragma once
// Reads the input as a message of AMQP 1.0, as the properties of a message of 0-9-1, as the
// properties of MQTT, and as the annotations of an outcome.

#include <string>
#include <string_view>

#include "broker/config/protocol_config.h"
#include "broker/model/amqp10_message/annotations.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/counted_message.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/stored_message.h"
#include "broker/protocols/mqtt/message_conversion.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {
namespace of_amqp10 {

using amqp::fuzz::check;

// Checks what consumers of 0-9-1, MQTT and 1.0 get. Returns the bare message and the footer.
inline std::string bare_and_footer(const Message& message, const DeliveryFacts& facts = {}) {
  const auto list = amqp::PropertyList::decode(message.header().substr(amqp::kContentHeaderSize));
  check(list && amqp::decode_table(list->headers.value_or("")), "0-9-1 can read the header");

  std::string of_mqtt, with_length;
  MqttView(message).append_properties(of_mqtt, {});
  mqtt::Writer(with_length).varint(of_mqtt.size());
  mqtt::Reader from(with_length += of_mqtt);
  check(!mqtt::Properties().read(from, ~mqtt::PropertySet{0}), "MQTT can read the properties");

  const Amqp10Config config;
  DeliveredSections delivered(config);
  delivered.take(message, facts);
  const std::string bytes =
      std::string(delivered.front()).append(delivered.body()).append(delivered.back());
  amqp10::Sections sections;
  check(!amqp10::split_message(bytes, sections), "a delivery is a message");
  MessageFields fields;
  fields.take(message);
  check(fields.application_properties().data() == sections.application_properties.data(),
        "filters see the application properties of a delivery");
  check(fields.message_annotations().is_well_formed(), "filters can read the annotations");
  return {sections.bare.data(), bytes.data() + bytes.size()};
}

inline void check_changes(const MessageRef& message, const std::string& expected) {
  check(bare_and_footer(*message) == expected, "the bare message is delivered");
  const MessageRef dead = after_death(
      *message, {.queue = "q", .time = 1, .routing_key = "new", .honours_publisher = true});
  const StoredMessage stored(*dead);
  const MessageRef loaded =
      StoredMessage::decode(std::string(stored.prefix()).append(stored.data()), true);
  check(loaded && routing_keys_of(*loaded).size() == 1, "a new key replaces all others");
  const MessageRef again = after_death(*loaded, {.queue = "q", .time = 2});
  check(bare_and_footer(*counted_message(*again, {1, 2}), {false, 1, 2, 3}) == expected,
        "the bare message outlasts deaths, the disk and counts");
}

inline void check_published(std::string_view input, bool unwraps_values) {
  const Amqp10Config config{.unwraps_values = unwraps_values};
  PublishedSections published(config);
  if (published.take(input)) return;
  amqp10::Sections sections;
  amqp10::split_message(input, sections);
  const MessageRef message = published.make("x", "k");
  check(!published.is_plain() || routing_keys_of(*message).size() == 1, "only x-cc adds routes");
  check_changes(message, {sections.bare.data(), input.data() + input.size()});
}

inline void check_of_091(std::string_view input) {
  const auto list = amqp::PropertyList::decode(input);
  if (!list || !amqp::decode_table(list->headers.value_or(""))) return;
  std::string header;
  amqp::encode_content_header(header, input.size(), *list);
  MessageBuilder builder("x", "k", header, input.size(), false);
  builder.append(input);
  const MessageRef message = builder.finish();
  check_changes(message, bare_and_footer(*message));
}

inline void check_of_mqtt(std::string_view input) {
  mqtt::Publish publish;
  publish.topic = "a/b";
  mqtt::Reader from(input);
  if (publish.properties.read(from, ~mqtt::PropertySet{0})) return;
  const MqttConfig config;
  bare_and_footer(*ConvertedPublish(config, publish, {}).message());
}

inline void check_added(std::string_view input) {
  if (check_annotations(input)) return;
  const std::string merged = merged_annotations(input, input);
  check(amqp10::Value::of(merged).is_well_formed(), "merged annotations are a map");
  const std::string_view bare("\0\x53\x77\x40", 4);
  const Amqp10Config config;
  PublishedSections published(config);
  published.take(bare);
  const MessageRef annotated = with_annotations(*published.make("x", "k"), merged);
  check(routing_keys_of(*annotated).size() == 1, "annotations add no routes");
  check_changes(annotated, std::string(bare));
}

}  // namespace of_amqp10

inline void amqp10_message(std::string_view input) {
  of_amqp10::check_published(input, input.size() % 2 == 0);
  of_amqp10::check_of_091(input);
  of_amqp10::check_of_mqtt(input);
  of_amqp10::check_added(input);
}

}  // namespace coney::fuzz
