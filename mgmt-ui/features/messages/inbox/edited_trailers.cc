#include "mgmt-ui/features/messages/inbox/edited_trailers.h"

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/mqtt_trailer.h"
#include "protocols/amqp10/sections.h"
#include "protocols/mqtt/properties.h"

namespace coney::management::inbox {
namespace {

// Returns an empty view if the bytes begin with another section.
std::string_view take_section(std::string_view& bytes, const amqp10::Descriptor& wanted) {
  amqp10::Reader reader(bytes);
  if (!reader.next().is_described_as(wanted)) return {};
  const std::string_view section = bytes.substr(0, bytes.size() - reader.rest().size());
  bytes = reader.rest();
  return section;
}

// MessageCopy takes care of the headers that are annotations.
std::optional<std::string> edited_application_properties(std::string_view section,
                                                         HeaderChanges changes) {
  const amqp10::Value map = amqp10::Value::of(section).described();
  std::erase_if(changes, [&map](const auto& change) {
    return (!change.second || annotation::is_allowed(change.first)) && !map.find(change.first);
  });
  if (changes.empty()) return std::string(section);
  std::string result;
  amqp10::Writer to(result);
  to.descriptor(amqp10::kApplicationProperties.number);
  const amqp10::Writer::Mark mark = to.begin();
  for (amqp10::Items all = map.items(); all.left() != 0;) {
    const amqp10::Value key = all.next(), value = all.next();
    if (changes.contains(key.data())) continue;
    to.value(key);
    to.value(value);
  }
  for (const auto& [name, value] : changes) {
    if (!value) continue;
    if (value->as_array() || value->as_table()) return std::nullopt;
    to.string(name);
    write_as_amqp10(to, *value);
  }
  to.end_map(mark);
  return result;
}

// The head of a body's section is a zero, a descriptor, a format code and the size of the content.
std::optional<std::string> resized_head(std::string_view head, std::string_view content) {
  amqp10::Reader reader(head.substr(head.empty() ? 0 : 1));
  reader.next();
  if (reader.at_end()) return std::nullopt;
  const auto code = static_cast<std::uint8_t>(reader.rest().front());
  const bool is_string = amqp10::type_of(code) == amqp10::Type::kString;
  if (is_string && !amqp::is_utf8(content)) return std::nullopt;
  std::string result(head.substr(0, head.size() - reader.rest().size()));
  amqp::Encoder to(result);
  to.u8(is_string ? amqp10::code::kString32 : amqp10::code::kBinary32);
  to.u32(static_cast<std::uint32_t>(content.size()));
  return result;
}

std::optional<std::string> with_encoded_value(const Message& message, const std::string& content) {
  const std::string_view body = message.body();
  const auto old = content_of(message);
  const auto head = old ? resized_head(body, content) : std::nullopt;
  if (!head) return std::nullopt;
  return *head + content + std::string(old->data() + old->size(), body.data() + body.size());
}

std::optional<EditedParts> edited_amqp10(const Message& message, Amqp10Trailer trailer,
                                         const HeaderChanges& changes,
                                         std::optional<std::string> content) {
  std::string_view rest = trailer.front;
  std::string front(take_section(rest, amqp10::Properties::kDescriptor));
  const auto properties =
      edited_application_properties(take_section(rest, amqp10::kApplicationProperties), changes);
  std::optional<std::string> head(rest);
  if (content && trailer.body == Amqp10Trailer::Body::kEncoded) {
    content = with_encoded_value(message, *content);
    if (!content) return std::nullopt;
  } else if (content) {
    head = resized_head(rest, *content);
    trailer.later_heads = {};
  }
  if (!properties || !head) return std::nullopt;
  trailer.front = front.append(*properties).append(*head);
  EditedParts parts{"", std::move(content)};
  trailer.write(parts.trailer);
  return parts;
}

std::optional<EditedParts> edited_mqtt(MqttTrailer trailer, const HeaderChanges& changes,
                                       std::optional<std::string> content) {
  std::string properties;
  for (mqtt::Reader from(trailer.properties); !from.at_end();) {
    const std::string_view entry = from.rest();
    const auto property = static_cast<mqtt::Property>(from.u8());
    const bool is_format = property == mqtt::Property::kPayloadFormat;
    const std::string_view first = is_format ? from.bytes(1) : from.binary();
    if (is_format && first == "\1" && content && !amqp::is_utf8(*content)) return std::nullopt;
    if (property == mqtt::Property::kUser) from.binary();
    if (property != mqtt::Property::kUser || !changes.contains(first))
      properties += entry.substr(0, entry.size() - from.rest().size());
  }
  for (const auto& [name, value] : changes) {
    if (!value) continue;
    const std::string* text = value->as_string();
    if (!text || !mqtt::is_text(name) || !mqtt::is_text(*text)) return std::nullopt;
    mqtt::PropertyWriter(properties).user(name, *text);
  }
  trailer.properties = properties;
  EditedParts parts{"", std::move(content)};
  trailer.append_to(parts.trailer);
  return parts;
}

}  // namespace

std::optional<std::string_view> content_of(const Message& message) {
  const auto trailer = Amqp10Trailer::of(message);
  if (!trailer || trailer->body != Amqp10Trailer::Body::kEncoded) return message.body();
  const amqp10::Value value = amqp10::Value::of(message.body()).described();
  return value.type() == amqp10::Type::kString ? value.data() : value.as(amqp10::Type::kBinary);
}

std::optional<EditedParts> edited_parts(const Message& message, const HeaderChanges& changes,
                                        std::optional<std::string> content) {
  if (const auto trailer = Amqp10Trailer::of(message))
    return edited_amqp10(message, *trailer, changes, std::move(content));
  if (const MqttTrailer trailer = MqttTrailer::of(message); trailer.is_from_mqtt)
    return edited_mqtt(trailer, changes, std::move(content));
  return EditedParts{std::string(message.trailer()), std::move(content)};
}

}  // namespace coney::management::inbox
