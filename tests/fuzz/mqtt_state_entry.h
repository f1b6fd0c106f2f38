#pragma once
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/message/mqtt_trailer.h"
#include "broker/model/message/stored_message.h"
#include "broker/protocols/mqtt/state/keyed_index.h"
#include "broker/protocols/mqtt/state/session_record.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

using amqp::fuzz::check;

inline MessageRef message_of_parts(std::string_view body, std::string_view trailer = {}) {
  std::string header;
  amqp::encode_content_header(header, body.size(), {});
  MessageBuilder builder("", "", header, body.size(), true, trailer);
  builder.append(body);
  return builder.finish();
}

inline std::string encoded_trailer(const Message& message) {
  std::string bytes;
  MqttTrailer::of(message).append_to(bytes);
  return bytes;
}

inline void mqtt_trailer(const Message& message) {
  const MessageRef again = with_trailer(message, MqttTrailer::of(message));
  check(again->body() == message.body(), "a new trailer leaves the body alone");
  check(encoded_trailer(*again) == encoded_trailer(message), "a trailer survives its encoding");
}

inline void session_record(std::string_view bytes) {
  const auto record = SessionRecord::decode(bytes);
  if (!record) return;
  const auto again = SessionRecord::decode(record->encode());
  check(again && again->encode() == record->encode(), "a session survives its encoding");
  if (const MessageRef will = StoredMessage::decode(record->will, true)) mqtt_trailer(*will);
}

inline void owed_will(std::string_view bytes) {
  const auto will = OwedWill::decode(bytes);
  if (!will) return;
  const auto again = OwedWill::decode(will->encode());
  check(again && again->encode() == will->encode(), "an owed will survives its encoding");
}

inline void keyed_record(std::string_view bytes) {
  const MessageRef message = message_of_parts(bytes);
  const auto record = KeyedRecord::decode(*message);
  KeyedIndex index;
  check(index.apply(0, message, 0).has_value() == record.has_value(), "the index takes records");
  if (!record) return;
  const MessageRef encoded = record->encode();
  const auto again = KeyedRecord::decode(*encoded);
  check(again && again->key == record->key && again->version == record->version &&
            again->value == record->value,
        "a record survives its encoding");
  if (!record->value) return;
  check(index.find(record->key)->value() == record->value, "the index has the record's value");
  session_record(*record->value);
  if (const MessageRef retained = StoredMessage::decode(*record->value, true))
    mqtt_trailer(*retained);
}

// The input is read as a message's trailer, as a session, as a will, and as a record of either log.
inline void mqtt_state(std::string_view input) {
  mqtt_trailer(*message_of_parts("body", input));
  session_record(input);
  owed_will(input);
  keyed_record(input);
}

}  // namespace coney::fuzz
