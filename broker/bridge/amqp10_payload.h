#pragma once
// The messages of AMQP 1.0 on their way through a shovel. They stay encoded, so the bare message
// passes between two ends of 1.0 unchanged. Pure.

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "broker/model/message/message.h"
#include "broker/topology/amqp10_property.h"

namespace coney {

// Returns a Message whose body is the payload of a transfer, and which has nothing else. A payload
// of another message format becomes an opaque message.
MessageRef carry_payload(std::string_view payload, std::uint32_t format = 0);
// Carries a durable message whose one data section is `bytes`, with `reason` in the annotation
// x-opt-shovel-opaque. So a destination takes what it could not read, and nothing is lost.
MessageRef carry_opaque(std::string_view bytes, std::string_view reason);

// Makes a message acceptable to the next broker, and applies what the shovel's definition sets.
// Delivery annotations are dropped, an annotation without "x-" gets the prefix "x-opt-", a message
// without a body gets one, and a malformed message becomes an opaque message.
class PayloadEditor {
 public:
  enum class MissingBody : std::uint8_t { kNullValue, kEmptyData };

  explicit PayloadEditor(MissingBody missing_body) : missing_body_(missing_body) {}

  // The values are strings. A property that amqp10_property() does not know is left out.
  void set_properties(const amqp::Table& texts);
  void set_application_properties(const amqp::Table& texts);
  void set_annotations(const amqp::Table& texts);
  void set_annotation(std::string_view key, std::int64_t number);

  // Takes and returns a message of carry_payload(), which is the same one if nothing changes.
  MessageRef edit(MessageRef carried) const;

 private:
  using Entries = std::map<std::string, std::string, std::less<>>;  // The values are encoded.
  struct Parts;

  bool changes(const Parts& parts) const;
  MessageRef rebuild(const Parts& parts) const;
  void write_annotations(const Parts& parts, std::string& out) const;
  void write_properties(const Parts& parts, std::string& out) const;
  void write_application_properties(const Parts& parts, std::string& out) const;

  const MissingBody missing_body_;
  std::array<std::string, kAmqp10PropertyCount> properties_;  // Encoded, or empty.
  Entries application_properties_, annotations_;
  bool changes_bare_message_ = false;
};

}  // namespace coney
