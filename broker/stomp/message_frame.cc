#include "broker/stomp/message_frame.h"

#include <algorithm>

#include "amqp/properties.h"
#include "broker/message/header_value.h"
#include "broker/stomp/text_properties.h"
#include "protocols/stomp/destination.h"

namespace coney {
namespace {

constexpr std::string_view kIdSeparator = "@@";
constexpr std::string_view kTagWithId = "T_", kTagWithoutId = "Q_";

std::optional<std::int64_t> integer_of(const HeaderValue& value) {
  amqp::Decoder data(value.data);
  switch (value.tag) {
    case 'b':
      return static_cast<std::int8_t>(data.u8());
    case 'B':
      return data.u8();
    case 's':
      return static_cast<std::int16_t>(data.u16());
    case 'u':
      return data.u16();
    case 'I':
      return static_cast<std::int32_t>(data.u32());
    case 'i':
      return data.u32();
    case 'l':
      return static_cast<std::int64_t>(data.u64());
    default:
      return std::nullopt;
  }
}

// Many clients take the last of two headers with one name, although the first one counts.
bool is_written_by_broker(std::string_view name, const amqp::PropertyList& properties) {
  constexpr std::string_view kAlways[] = {"content-length", "subscription", "destination",
                                          "message-id",     "redelivered",  "ack"};
  if (std::ranges::find(kAlways, name) != std::end(kAlways)) return true;
  const auto* text = std::ranges::find(kTextProperties, name, &TextProperty::header);
  if (text != std::end(kTextProperties)) {
    // The broker has checked the property user_id, and a header must not pass for it.
    return (properties.*text->member).has_value() || name == "user-id";
  }
  return (properties.delivery_mode && name == "persistent") ||
         (properties.priority && name == "priority") ||
         (properties.timestamp && name == "timestamp");
}

void append_own_headers(std::string& out, const amqp::PropertyList& properties) {
  if (!properties.headers || properties.headers->empty()) return;
  for (const auto& [name, value] : read_headers(*properties.headers)) {
    if (is_written_by_broker(name, properties)) continue;
    if (value.tag == 'S' || value.tag == 'x') {
      stomp::append_header(out, name, value.data);
    } else if (const auto number = integer_of(value)) {
      stomp::append_header(out, name, std::to_string(*number));
    }
  }
}

void append_properties(std::string& out, const amqp::PropertyList& properties) {
  for (const auto& [header, member] : kTextProperties) {
    const std::optional<std::string_view>& value = properties.*member;
    if (!value) continue;
    if (member == &amqp::PropertyList::reply_to && !stomp::is_reply_destination(*value)) {
      stomp::append_header(out, header, std::string(stomp::kReplyQueuePrefix).append(*value));
    } else {
      stomp::append_header(out, header, *value);
    }
  }
  if (const auto time = properties.timestamp)
    stomp::append_header(out, "timestamp", std::to_string(*time));
  if (const auto priority = properties.priority)
    stomp::append_header(out, "priority", std::to_string(*priority));
  if (const auto mode = properties.delivery_mode)
    stomp::append_header(out, "persistent", *mode == 2 ? "true" : std::to_string(*mode));
}

}  // namespace

// ---- names ----

std::string stomp_consumer_tag(std::optional<std::string_view> id, std::string_view destination) {
  return std::string(id ? kTagWithId : kTagWithoutId).append(id.value_or(destination));
}

std::optional<std::string_view> stomp_subscription_id(std::string_view consumer_tag) {
  if (!consumer_tag.starts_with(kTagWithId)) return std::nullopt;
  return consumer_tag.substr(kTagWithId.size());
}

// The id of a subscription may contain the separator, so the text is read from its end.
std::optional<StompMessageId> parse_stomp_message_id(std::string_view text) {
  const std::size_t second = text.rfind(kIdSeparator);
  if (second == std::string_view::npos) return std::nullopt;
  const auto tag = stomp::parse_number<DeliveryTag>(text.substr(second + kIdSeparator.size()));
  text = text.substr(0, second);
  const std::size_t first = text.rfind(kIdSeparator);
  if (first == std::string_view::npos || !tag || *tag == 0) return std::nullopt;
  return StompMessageId{text.substr(0, first), text.substr(first + kIdSeparator.size()), *tag};
}

// ---- frames ----

// The first lines of the frame are followed by the beginning of its message-id.
std::string message_frame_prefix(std::string_view consumer_tag, std::string_view session) {
  std::string prefix = "MESSAGE\n";
  if (const auto id = stomp_subscription_id(consumer_tag))
    stomp::append_header(prefix, "subscription", *id);
  stomp::append_escaped(prefix, consumer_tag);
  prefix.append(kIdSeparator).append(session).append(kIdSeparator);
  return prefix;
}

void append_message_head(std::string& out, const StompDelivery& delivery, const Message& message,
                         std::string_view content_header) {
  const std::size_t lines = delivery.prefix.rfind('\n') + 1;
  const std::string_view id = delivery.prefix.substr(lines);
  const std::string tag = std::to_string(delivery.tag);
  thread_local std::string destination;
  destination.clear();
  stomp::append_destination(destination, message.exchange(), message.routing_key(),
                            delivery.topic_exchange);
  out.append(delivery.prefix.substr(0, lines)).append("destination:");
  stomp::append_escaped(out, destination);
  out.append("\nmessage-id:").append(id).append(tag);
  out.append(delivery.redelivered ? "\nredelivered:true\n" : "\nredelivered:false\n");
  if (delivery.has_ack_header) out.append("ack:").append(id).append(tag) += '\n';
  amqp::PropertyList properties;
  if (!properties.read(content_header.substr(amqp::kContentHeaderSize))) {
    append_own_headers(out, properties);
    append_properties(out, properties);
  }
  stomp::end_headers(out, message.body().size());
}

}  // namespace coney
