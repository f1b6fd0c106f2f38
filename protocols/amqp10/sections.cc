#include "protocols/amqp10/sections.h"

#include <array>

namespace amqp10 {
namespace {

struct SectionKind {
  Descriptor descriptor;
  Type type;                // kInvalid allows any type.
  Value Sections::*member;  // Null for the body.
  BodyKind body_kind = BodyKind::kNone;
};

// In the order in which a message has them, which is that of their numbers.
constexpr std::array kSectionKinds{
    SectionKind{Header::kDescriptor, Type::kList, &Sections::header},
    SectionKind{kDeliveryAnnotations, Type::kMap, &Sections::delivery_annotations},
    SectionKind{kMessageAnnotations, Type::kMap, &Sections::message_annotations},
    SectionKind{Properties::kDescriptor, Type::kList, &Sections::properties},
    SectionKind{kApplicationProperties, Type::kMap, &Sections::application_properties},
    SectionKind{kData, Type::kBinary, nullptr, BodyKind::kData},
    SectionKind{kSequence, Type::kList, nullptr, BodyKind::kSequence},
    SectionKind{kAmqpValue, Type::kInvalid, nullptr, BodyKind::kValue},
    SectionKind{kFooter, Type::kMap, &Sections::footer}};

const SectionKind* kind_with_number(std::uint64_t number) {
  const std::uint64_t index = number - Header::kDescriptor.number;
  return index < kSectionKinds.size() ? &kSectionKinds.at(index) : nullptr;
}

const SectionKind* kind_of(Value descriptor) {
  if (descriptor.format_code() == code::kSmallUlong) [[likely]]
    return kind_with_number(static_cast<std::uint8_t>(descriptor.data().front()));
  if (descriptor.type() == Type::kUlong)
    return kind_with_number(descriptor.as_unsigned().value_or(0));
  for (const SectionKind& kind : kSectionKinds) {
    if (descriptor.as(Type::kSymbol) == kind.descriptor.name) return &kind;
  }
  return nullptr;
}

bool may_follow(const SectionKind& next, const SectionKind* last) {
  if (!last) return true;
  if (next.member || last->member) return next.descriptor.number > last->descriptor.number;
  return &next == last && next.body_kind != BodyKind::kValue;
}

// Some encoders write an empty section as null. RabbitMQ refuses that for the body.
bool is_valid(const SectionKind& kind, const Value& value) {
  if (!kind.member) return kind.type == Type::kInvalid || value.type() == kind.type;
  if (value.type() != kind.type) return value.is_null();
  return kind.type == Type::kList || value.is_well_formed();
}

void extend(std::string_view& range, const char* begin, const char* end) {
  range = {range.empty() ? begin : range.data(), end};
}

}  // namespace

[[gnu::flatten]] std::optional<std::string_view> split_message(std::string_view payload,
                                                               Sections& sections) {
  sections = {};
  const SectionKind* last = nullptr;
  while (!payload.empty()) {
    if (payload.front() != code::kDescribed) return "a section has no descriptor";
    Reader parts(payload.substr(1));
    const SectionKind* kind = kind_of(parts.next());
    const Value value = parts.next();
    if (!parts.ok()) return "a section is cut short or malformed";
    if (!kind) return "a section is of an unknown kind";
    if (!may_follow(*kind, last)) return "the sections are in the wrong order";
    if (!is_valid(*kind, value)) return "a section is malformed or nested too deeply";
    const char* const end = parts.rest().data();
    if (kind->descriptor.number >= Properties::kDescriptor.number && kind != &kSectionKinds.back())
      extend(sections.bare, payload.data(), end);
    if (kind->member) {
      sections.*kind->member = value;
    } else {
      extend(sections.body, payload.data(), end);
      sections.body_kind = kind->body_kind;
      if (sections.body_count++ == 0) sections.first_body = value;
    }
    last = kind;
    payload = parts.rest();
  }
  if (sections.body_count == 0) return "the message has no body";
  return std::nullopt;
}

}  // namespace amqp10
