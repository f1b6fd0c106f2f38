#include "tests/client/amqp10_message.h"

#include <stdexcept>

namespace coney::client::v10 {
namespace {

struct ItemWriter {
  amqp10::Writer& to;

  void operator()(bool value) const { to.boolean(value); }
  void operator()(std::int32_t value) const { to.int32(value); }
  void operator()(std::uint32_t value) const { to.uint32(value); }
  void operator()(std::int64_t value) const { to.int64(value); }
  void operator()(std::uint64_t value) const { to.uint64(value); }
  void operator()(Timestamp value) const { to.timestamp(value.milliseconds); }
  void operator()(const std::string& value) const { to.string(value); }
  void operator()(const Encoded& value) const { to.value(amqp10::Value::of(value.bytes)); }
};

Encoded map_of(const Entries& entries, void (amqp10::Writer::*write_key)(std::string_view)) {
  Encoded map;
  amqp10::Writer to(map.bytes);
  const amqp10::Writer::Mark mark = to.begin();
  for (const auto& [key, item] : entries) {
    (to.*write_key)(key);
    std::visit(ItemWriter{to}, item);
  }
  to.end_map(mark);
  return map;
}

void append_section(std::string& out, const amqp10::Descriptor& kind, const Item& content) {
  amqp10::Writer to(out);
  to.descriptor(kind.number);
  std::visit(ItemWriter{to}, content);
}

template <typename Section>
Section fields_of(const amqp10::Value& list) {
  Section section;
  if (!list.is_null() && !amqp10::decode_fields(list, section))
    throw std::runtime_error("a section has a field of the wrong type");
  return section;
}

}  // namespace

Encoded encoded_item(const Item& item) {
  Encoded value;
  amqp10::Writer to(value.bytes);
  std::visit(ItemWriter{to}, item);
  return value;
}

Encoded symbol_map(const Entries& entries) {
  return map_of(entries, &amqp10::Writer::symbol);
}

Encoded string_map(const Entries& entries) {
  return map_of(entries, &amqp10::Writer::string);
}

Encoded described(std::string_view descriptor, const Item& item) {
  Encoded value;
  amqp10::Writer to(value.bytes);
  to.descriptor(descriptor);
  std::visit(ItemWriter{to}, item);
  return value;
}

std::string Message::bare() const {
  std::string out = properties ? amqp10::encoded(*properties) : "";
  if (!application_properties.empty())
    append_section(out, amqp10::kApplicationProperties, string_map(application_properties));
  if (value) {
    append_section(out, amqp10::kAmqpValue, *value);
    return out;
  }
  amqp10::Writer to(out);
  to.descriptor(amqp10::kData.number);
  to.binary(body);
  return out;
}

std::string Message::encoded() const {
  std::string out = header ? amqp10::encoded(*header) : "";
  if (!annotations.empty())
    append_section(out, amqp10::kMessageAnnotations, symbol_map(annotations));
  return out + bare();
}

Message management_request(std::string_view method, std::string_view path, const Entries& fields) {
  static const Encoded kId = encoded_item(std::string("request"));
  const Encoded null{{static_cast<char>(amqp10::code::kNull)}};
  return {.header = std::nullopt,
          .properties = amqp10::Properties{.message_id = amqp10::Value::of(kId.bytes),
                                           .to = path,
                                           .subject = method,
                                           .reply_to = "$me"},
          .value = fields.empty() ? null : string_map(fields)};
}

amqp10::Sections Delivery::sections() const {
  amqp10::Sections found;
  if (const auto fault = amqp10::split_message(bytes, found))
    throw std::runtime_error(std::string(*fault));
  return found;
}

amqp10::Header Delivery::header() const {
  return fields_of<amqp10::Header>(sections().header);
}

amqp10::Properties Delivery::properties() const {
  return fields_of<amqp10::Properties>(sections().properties);
}

amqp10::Value Delivery::annotation(std::string_view key) const {
  return sections().message_annotations.find(key).value_or(amqp10::Value());
}

}  // namespace coney::client::v10
