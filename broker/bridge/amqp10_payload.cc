#include "broker/bridge/amqp10_payload.h"

#include <optional>
#include <set>

#include "protocols/amqp10/sections.h"

namespace coney {
namespace {

std::string encoded_text(const amqp::Value& text) {
  std::string out;
  amqp10::Writer(out).string(text.as_string() ? *text.as_string() : "");
  return out;
}

// The specification reserves the other keys, and RabbitMQ refuses a message that has one.
std::string permitted_annotation(std::string_view key) {
  return (key.starts_with("x-") ? "" : "x-opt-") + std::string(key);
}

bool has_only_permitted_keys(const amqp10::Value& annotations) {
  for (amqp10::Items entries = annotations.items(); entries.left() != 0; entries.next()) {
    if (!entries.next().as(amqp10::Type::kSymbol).value_or("").starts_with("x-")) return false;
  }
  return true;
}

void write_section(const amqp10::Descriptor& kind, const amqp10::Value& value, std::string& out) {
  if (value.is_null()) return;
  amqp10::Writer to(out);
  to.descriptor(kind.number);
  to.value(value);
}

template <typename Section>
bool is_absent_or_valid(const amqp10::Value& list) {
  Section section;
  return list.is_null() || amqp10::decode_fields(list, section);
}

// The only fault of an empty payload is the missing body.
bool is_missing_body(std::string_view fault) {
  amqp10::Sections none;
  return fault == amqp10::split_message("", none);
}

MessageRef carry_bytes(std::string_view payload) {
  MessageBuilder builder("", "", "", payload.size(), false);
  builder.append(payload);
  return builder.finish();
}

}  // namespace

MessageRef carry_payload(std::string_view payload, std::uint32_t format) {
  if (format == 0) return carry_bytes(payload);
  return carry_opaque(payload, "the message format is " + std::to_string(format));
}

MessageRef carry_opaque(std::string_view bytes, std::string_view reason) {
  std::string payload;
  amqp10::Writer to(payload);
  amqp10::encode(to, amqp10::Header{.durable = true});
  to.descriptor(amqp10::kMessageAnnotations.number);
  const amqp10::Writer::Mark mark = to.begin();
  to.symbol("x-opt-shovel-opaque");
  to.string(reason);
  to.end_map(mark);
  to.descriptor(amqp10::kData.number);
  to.binary(bytes);
  return carry_bytes(payload);
}

// ---- what the definition sets ----

void PayloadEditor::set_properties(const amqp::Table& texts) {
  for (const auto& [name, text] : texts) {
    auto property = text.as_string() ? amqp10_property(name, *text.as_string()) : std::nullopt;
    if (!property) continue;
    properties_.at(property->field) = std::move(property->encoded);
    changes_bare_message_ = true;
  }
}

void PayloadEditor::set_application_properties(const amqp::Table& texts) {
  for (const auto& [key, text] : texts) application_properties_[key] = encoded_text(text);
  if (!texts.empty()) changes_bare_message_ = true;
}

void PayloadEditor::set_annotations(const amqp::Table& texts) {
  for (const auto& [key, text] : texts)
    annotations_[permitted_annotation(key)] = encoded_text(text);
}

void PayloadEditor::set_annotation(std::string_view key, std::int64_t number) {
  std::string& value = annotations_[permitted_annotation(key)];
  value.clear();
  amqp10::Writer(value).int64(number);
}

// ---- one message ----

struct PayloadEditor::Parts : amqp10::Sections {
  // Returns nullopt, or why no broker can read the payload.
  std::optional<std::string_view> take(std::string_view payload) {
    const std::optional<std::string_view> fault = amqp10::split_message(payload, *this);
    if (fault && !is_missing_body(*fault)) return fault;
    if (!is_absent_or_valid<amqp10::Header>(header)) return "the header is malformed";
    if (!is_absent_or_valid<amqp10::Properties>(properties)) return "the properties are malformed";
    for (amqp10::Items entries = message_annotations.items(); entries.left() != 0; entries.next()) {
      const amqp10::Value key = entries.next();
      if (!key.as_text() && !key.as_unsigned()) return "an annotation has a key of the wrong type";
    }
    return std::nullopt;
  }
};

MessageRef PayloadEditor::edit(MessageRef carried) const {
  Parts parts;
  if (const std::optional<std::string_view> fault = parts.take(carried->body())) {
    carried = carry_opaque(carried->body(), *fault);
    parts.take(carried->body());
  }
  return changes(parts) ? rebuild(parts) : carried;
}

bool PayloadEditor::changes(const Parts& parts) const {
  return changes_bare_message_ || !annotations_.empty() || parts.body_count == 0 ||
         !parts.delivery_annotations.is_null() ||
         !has_only_permitted_keys(parts.message_annotations);
}

MessageRef PayloadEditor::rebuild(const Parts& parts) const {
  std::string out;
  write_section(amqp10::Header::kDescriptor, parts.header, out);
  write_annotations(parts, out);
  if (changes_bare_message_) {
    write_properties(parts, out);
    write_application_properties(parts, out);
  }
  out += changes_bare_message_ ? parts.body : parts.bare;
  if (parts.body_count == 0) {
    const bool is_value = missing_body_ == MissingBody::kNullValue;
    amqp10::Writer to(out);
    to.descriptor(is_value ? amqp10::kAmqpValue.number : amqp10::kData.number);
    is_value ? to.null() : to.binary("");
  }
  write_section(amqp10::kFooter, parts.footer, out);
  return carry_bytes(out);
}

void PayloadEditor::write_annotations(const Parts& parts, std::string& out) const {
  if (annotations_.empty() && parts.message_annotations.is_null()) return;
  amqp10::Writer to(out);
  to.descriptor(amqp10::kMessageAnnotations.number);
  const amqp10::Writer::Mark mark = to.begin();
  std::set<std::string> written;
  const auto write = [&to, &written](const std::string& key, const amqp10::Value& value) {
    if (!written.insert(key).second) return;
    to.symbol(key);
    to.value(value);
  };
  for (const auto& [key, value] : annotations_) write(key, amqp10::Value::of(value));
  for (amqp10::Items entries = parts.message_annotations.items(); entries.left() != 0;) {
    const amqp10::Value key = entries.next();
    const std::optional<std::uint64_t> number = key.as_unsigned();
    write(permitted_annotation(number ? std::to_string(*number) : key.data()), entries.next());
  }
  to.end_map(mark);
}

void PayloadEditor::write_properties(const Parts& parts, std::string& out) const {
  amqp10::Writer to(out);
  to.descriptor(amqp10::Properties::kDescriptor.number);
  const amqp10::Writer::Mark mark = to.begin();
  amqp10::Items fields = parts.properties.items();
  for (const std::string& given : properties_) {
    const amqp10::Value own = fields.next();
    to.value(given.empty() ? own : amqp10::Value::of(given));
  }
  to.end_fields(mark);
}

void PayloadEditor::write_application_properties(const Parts& parts, std::string& out) const {
  if (application_properties_.empty())
    return write_section(amqp10::kApplicationProperties, parts.application_properties, out);
  amqp10::Writer to(out);
  to.descriptor(amqp10::kApplicationProperties.number);
  const amqp10::Writer::Mark mark = to.begin();
  for (amqp10::Items entries = parts.application_properties.items(); entries.left() != 0;) {
    const amqp10::Value key = entries.next(), value = entries.next();
    if (key.as_text() && application_properties_.contains(key.data())) continue;
    to.value(key);
    to.value(value);
  }
  for (const auto& [key, value] : application_properties_) {
    to.string(key);
    to.value(amqp10::Value::of(value));
  }
  to.end_map(mark);
}

}  // namespace coney
