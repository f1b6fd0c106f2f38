#pragma once
// What MQTT has to know of a message and a 0-9-1 header cannot express. Pure.
//
// It is the message's trailer. Its first byte is no type of an AMQP field, so no publisher can
// forge it with the header BCC, and a program that knows only BCC stores it and finds no keys in
// it. Two bytes of flags follow, then the optional fields that the flags name, then the properties.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

// The views are into the message, or into the caller's memory.
struct MqttTrailer {
  bool is_from_mqtt = false;
  std::uint8_t qos = 0;  // As published, like the next field.
  bool retain = false;
  // The message comes from the retained store, for a new subscription.
  bool is_retained_copy = false;
  bool is_last_copy = false;
  // Is not 0 for QoS 2. A message that is routed again after a failure has the same token.
  std::uint64_t token = 0;
  std::uint64_t expires_at = 0;  // Milliseconds since 1970; 0 is never.
  std::string_view topic{};      // Is empty if the routing key expresses the topic.
  std::string_view publisher{};  // The client id, if the client has a No Local subscription.
  // Those of version 5 that subscribers get unchanged, encoded as in a packet, without the length.
  std::string_view properties{};

  // Returns the defaults if the message has no such trailer.
  static MqttTrailer of(const Message& message);
  void append_to(std::string& out) const;
};

// Returns a copy of the message that has this trailer.
MessageRef with_trailer(const Message& message, const MqttTrailer& trailer);

}  // namespace coney
