#include "broker/protocols/stomp/message_frame.h"

#include <algorithm>

#include "amqp/properties.h"
#include "broker/model/message/header_value.h"
#include "broker/protocols/stomp/known_headers.h"
#include "protocols/stomp/destination.h"

namespace coney {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kMessageLine = "MESSAGE\n", kIdSeparator = "@@";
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

// This is rfind(), which would compare at every byte.
std::size_t last_separator(std::string_view text) {
  for (std::size_t end = text.size(); end >= kIdSeparator.size();) {
    const void* found = ::memrchr(text.data() + 1, kIdSeparator.back(), end - 1);
    if (!found) break;
    end = static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
    if (text[end - 1] == kIdSeparator.front()) return end - 1;
  }
  return std::string_view::npos;
}

// Many clients take the last of two headers with one name, although the first one counts.
bool is_written_by_broker(std::string_view name, const amqp::PropertyList& properties) {
  const KnownHeader* known = find_known_header(name);
  if (!known) return false;
  switch (known->role) {
    case KnownHeader::Role::kText:
      // The broker has checked the property user_id, and a header must not pass for it.
      return (properties.*known->text).has_value() || name == "user-id";
    case KnownHeader::Role::kPersistent:
      return properties.delivery_mode.has_value();
    case KnownHeader::Role::kPriority:
      return properties.priority.has_value();
    case KnownHeader::Role::kTimestamp:
      return properties.timestamp.has_value();
    default:
      return true;
  }
}

char* store_own_headers(char* to, const amqp::PropertyList& properties) {
  if (!properties.headers || properties.headers->empty()) return to;
  for (const auto& [name, value] : read_headers(*properties.headers)) {
    if (is_written_by_broker(name, properties)) continue;
    if (value.tag == 'S' || value.tag == 'x') {
      to = stomp::store_header(to, name, value.data);
    } else if (const auto number = integer_of(value)) {
      to = stomp::store_header(to, name, stomp::Digits(*number).text());
    }
  }
  return to;
}

char* store_properties(char* to, const amqp::PropertyList& properties) {
  for (const auto& [name, role, text] : kKnownHeaders) {
    if (!text) break;
    const std::optional<std::string_view>& value = properties.*text;
    if (!value) continue;
    if (text == &amqp::PropertyList::reply_to && !stomp::is_reply_destination(*value)) {
      to = stomp::store_header(to, name, std::string(stomp::kReplyQueuePrefix).append(*value));
    } else {
      to = stomp::store_header(to, name, *value);
    }
  }
  if (const auto time = properties.timestamp)
    to = stomp::store_header(to, "timestamp", stomp::Digits(*time).text());
  if (const auto priority = properties.priority)
    to = stomp::store_header(to, "priority", stomp::Digits(*priority).text());
  if (const auto mode = properties.delivery_mode)
    to = stomp::store_header(to, "persistent", *mode == 2 ? "true" : stomp::Digits(*mode).text());
  return to;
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
  const std::size_t second = last_separator(text);
  if (second == std::string_view::npos) return std::nullopt;
  const auto tag = stomp::parse_number<DeliveryTag>(text.substr(second + kIdSeparator.size()));
  text = text.substr(0, second);
  const std::size_t first = last_separator(text);
  if (first == std::string_view::npos || !tag || *tag == 0) return std::nullopt;
  return StompMessageId{text.substr(0, first), text.substr(first + kIdSeparator.size()), *tag};
}

// ---- frames ----

// The first lines of the frame are followed by the beginning of its message-id.
std::string message_frame_prefix(std::string_view consumer_tag, std::string_view session) {
  std::string prefix(kMessageLine);
  if (const auto id = stomp_subscription_id(consumer_tag))
    stomp::append_header(prefix, "subscription", *id);
  stomp::append_escaped(prefix, consumer_tag);
  prefix.append(kIdSeparator).append(session).append(kIdSeparator);
  return prefix;
}

char* store_message_head(char* to, const StompDelivery& delivery, const Message& message,
                         std::string_view content_header) {
  const auto store = [&to](const auto&... texts) {
    ((to = amqp::wire::store_bytes(to, texts)), ...);
  };
  // The prefix has at most one header.
  const std::size_t lines =
      std::max(kMessageLine.size(), delivery.prefix.find('\n', kMessageLine.size()) + 1);
  const std::string_view id = delivery.prefix.substr(lines);
  const stomp::Digits tag(delivery.tag);
  thread_local std::string destination;
  destination.clear();
  stomp::append_destination(destination, message.exchange(), message.routing_key(),
                            delivery.topic_exchange);
  store(delivery.prefix.substr(0, lines), "destination:"sv);
  to = stomp::store_escaped(to, destination);
  store("\nmessage-id:"sv, id, tag.text());
  store(delivery.redelivered ? "\nredelivered:true\n"sv : "\nredelivered:false\n"sv);
  if (delivery.has_ack_header) store("ack:"sv, id, tag.text(), "\n"sv);
  amqp::PropertyList properties;
  if (!properties.read(content_header.substr(amqp::kContentHeaderSize)))
    to = store_properties(store_own_headers(to, properties), properties);
  return stomp::store_end_of_headers(to, message.body().size());
}

}  // namespace coney
