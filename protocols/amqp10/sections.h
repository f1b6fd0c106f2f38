#pragma once
// The sections of a message (section 3.2). See composite.h.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/amqp10/composite.h"

namespace amqp10 {

enum class BodyKind : std::uint8_t { kNone, kData, kSequence, kValue };

inline constexpr Descriptor kDeliveryAnnotations{0x71, "amqp:delivery-annotations:map"};
inline constexpr Descriptor kMessageAnnotations{0x72, "amqp:message-annotations:map"};
inline constexpr Descriptor kApplicationProperties{0x74, "amqp:application-properties:map"};
inline constexpr Descriptor kData{0x75, "amqp:data:binary"};
inline constexpr Descriptor kSequence{0x76, "amqp:amqp-sequence:list"};
inline constexpr Descriptor kAmqpValue{0x77, "amqp:amqp-value:*"};
inline constexpr Descriptor kFooter{0x78, "amqp:footer:map"};

struct Header {
  static constexpr Descriptor kDescriptor{0x70, "amqp:header:list"};
  bool durable = false;
  std::optional<std::uint8_t> priority{};
  std::optional<std::uint32_t> ttl{};  // Milliseconds.
  std::optional<bool> first_acquirer{};
  std::optional<std::uint32_t> delivery_count{};

  static void fields(auto& self, auto& field) {
    field(self.durable);
    field(self.priority);
    field(self.ttl);
    field(self.first_acquirer);
    field(self.delivery_count);
  }
};

struct Properties {
  static constexpr Descriptor kDescriptor{0x73, "amqp:properties:list"};
  Value message_id{};
  std::optional<std::string_view> user_id{};
  std::optional<std::string_view> to{};
  std::optional<std::string_view> subject{};
  std::optional<std::string_view> reply_to{};
  Value correlation_id{};
  std::optional<std::string_view> content_type{};
  std::optional<std::string_view> content_encoding{};
  Value absolute_expiry_time{};
  Value creation_time{};
  std::optional<std::string_view> group_id{};
  std::optional<std::uint32_t> group_sequence{};
  std::optional<std::string_view> reply_to_group_id{};

  static void fields(auto& self, auto& field) {
    field(self.message_id);
    field.binary(self.user_id);
    field.string(self.to);
    field.string(self.subject);
    field.string(self.reply_to);
    field(self.correlation_id);
    field.symbol(self.content_type);
    field.symbol(self.content_encoding);
    field(self.absolute_expiry_time);
    field(self.creation_time);
    field.string(self.group_id);
    field(self.group_sequence);
    field.string(self.reply_to_group_id);
  }
};

// The values have no descriptors, and are null if the section is missing.
struct Sections {
  Value header{}, delivery_annotations{}, message_annotations{};
  Value properties{}, application_properties{}, footer{};
  std::string_view bare{};  // The encoded sections from the properties to the end of the body.
  std::string_view body{};  // The encoded sections of the body.
  BodyKind body_kind = BodyKind::kNone;
  std::uint32_t body_count = 0;
  Value first_body{};
};

// Returns nullopt, or what is wrong: an unknown section, a wrong order, a missing body, a wrong
// type, or a malformed map outside the body. The body is the application's, and is not entered.
// The fields of the header and the properties are left to decode_fields().
std::optional<std::string_view> split_message(std::string_view payload, Sections& sections);

}  // namespace amqp10
