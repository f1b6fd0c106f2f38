#include "broker/protocols/mqtt/message_conversion.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/expiration.h"
#include "broker/model/message/message_draft.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/queue/interfaces/queue_host.h"
#include "protocols/amqp10/address.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

constexpr std::string_view kReplyToTopic = "x-reply-to-topic";
constexpr std::string_view kCorrelationHeader = "x-correlation-id";
constexpr std::size_t kShortString = UINT8_MAX;

std::string with_hidden_dot(const MqttConfig& config, std::string_view topic) {
  return config.sparkplug ? mqtt::hide_sparkplug_dot(topic) : std::string(topic);
}

bool is_short_ascii(std::string_view text) {
  return text.size() <= kShortString &&
         std::ranges::all_of(text, [](char each) { return static_cast<signed char>(each) > 0; });
}

// CC and BCC would have to be arrays of routing keys.
amqp::Table headers_of_user(const mqtt::Properties& properties) {
  constexpr std::size_t kLongestName = 128;
  amqp::Table headers;
  for (const auto& [key, value] : properties.user) {
    if (key.size() <= kLongestName && key != "CC" && key != "BCC")
      headers.append(std::string(key), amqp::Value::text(value));
  }
  headers.canonicalize();
  return headers;
}

// Returns nullopt for tables, arrays, decimals and bytes.
std::optional<std::string> text_of_header(const amqp::Value& value) {
  return std::visit(
      [&value]<typename Type>(const Type& data) -> std::optional<std::string> {
        if constexpr (std::is_same_v<Type, std::monostate>) return "";
        if constexpr (std::is_arithmetic_v<Type>) return fmt::format("{}", data);
        if constexpr (std::is_same_v<Type, std::string>) {
          if (value.as_string() && mqtt::is_text(data)) return data;
        }
        return std::nullopt;
      },
      value.data);
}

void append_headers(mqtt::PropertyWriter& to, const amqp::Table& headers, bool has_correlation) {
  for (const auto& [key, value] : headers) {
    const auto* bytes = std::get_if<std::string>(&value.data);
    const std::optional<std::string> text = text_of_header(value);
    if (key == kReplyToTopic) {
      if (text && mqtt::is_topic(*text))
        to.binary(mqtt::Property::kResponseTopic, mqtt::topic_of(*text));
    } else if (key == kCorrelationHeader) {
      if (!has_correlation && bytes && bytes->size() <= mqtt::kLongestString)
        to.binary(mqtt::Property::kCorrelationData, *bytes);
    } else if (text && mqtt::is_text(key)) {
      to.user(key, *text);
    }
  }
}

// Only an address of MQTT's own exchange names a topic.
void append_response_topic(mqtt::PropertyWriter& to, std::string_view reply_to,
                           std::string_view exchange) {
  const std::optional<amqp10::Address> address = amqp10::parse_target(reply_to);
  if (!address || address->is_version_1 || address->kind != amqp10::Address::Kind::kExchange ||
      address->name != exchange)
    return;
  const std::string topic = mqtt::topic_of(address->key);
  if (mqtt::is_topic(topic) && mqtt::is_text(topic))
    to.binary(mqtt::Property::kResponseTopic, topic);
}

void append_user_properties(mqtt::PropertyWriter& to, const amqp10::Value& map,
                            amqp10::Type type_of_keys) {
  std::string buffer;
  for (amqp10::Items all = map.items(); all.left() != 0;) {
    const std::optional<std::string_view> key = all.next().as(type_of_keys);
    const std::optional<std::string_view> text = text_of_value(all.next(), buffer);
    if (!key || (type_of_keys == amqp10::Type::kSymbol && annotation::is_routing(*key))) continue;
    if (text && mqtt::is_text(*key) && mqtt::is_text(*text)) to.user(*key, *text);
  }
}

void append_properties_of_amqp10(std::string& out, const Message& message, Amqp10Trailer::Body body,
                                 std::string_view exchange) {
  MessageFields fields;
  fields.take(message);
  const amqp10::Properties& properties = fields.properties();
  if (body == Amqp10Trailer::Body::kText && amqp::is_utf8(message.body()))
    out += {static_cast<char>(mqtt::Property::kPayloadFormat), 1};
  mqtt::PropertyWriter to(out);
  const std::optional<std::string_view> content_type =
      body == Amqp10Trailer::Body::kEncoded ? "message/vnd.rabbitmq.amqp" : properties.content_type;
  if (content_type && mqtt::is_text(*content_type))
    to.binary(mqtt::Property::kContentType, *content_type);
  if (properties.reply_to) append_response_topic(to, *properties.reply_to, exchange);
  std::string buffer;
  std::optional<std::string_view> id = properties.correlation_id.as(amqp10::Type::kBinary);
  if (!id) id = text_of_id(properties.correlation_id, buffer);
  if (id && id->size() <= mqtt::kLongestString) to.binary(mqtt::Property::kCorrelationData, *id);
  append_user_properties(to, fields.message_annotations(), amqp10::Type::kSymbol);
  append_user_properties(to, fields.application_properties(), amqp10::Type::kString);
}

}  // namespace

std::string routed_filter(const MqttConfig& config, std::string_view filter) {
  std::string routed = with_hidden_dot(config, filter);
  return config.matches_routing_keys ? mqtt::filter_of(mqtt::key_of(routed)) : routed;
}

std::string shown_topic(const MqttConfig& config, std::string_view routed) {
  return config.sparkplug ? mqtt::show_sparkplug_dot(routed) : std::string(routed);
}

// ---- to AMQP ----

ConvertedPublish::ConvertedPublish(const MqttConfig& config, const mqtt::Publish& publish,
                                   const Origin& origin)
    : config_(config),
      publish_(publish),
      properties_{.delivery_mode = publish.qos == 0 ? 1 : 2},
      trailer_{.is_from_mqtt = true,
               .qos = publish.qos,
               .retain = publish.retain,
               .token = origin.token,
               .publisher = origin.has_no_local ? origin.client_id : "",
               .properties = publish.properties.forwarded},
      envelope_{.exchange = config.exchange,
                .properties = &properties_,
                .body_size = publish.payload.size(),
                .mandatory = publish.qos != 0,
                .is_plain = !publish.properties.message_expiry} {
  config.sparkplug ? convert_topic(mqtt::hide_sparkplug_dot(publish.topic))
                   : convert_topic(publish.topic);
  if (!trailer_.properties.empty() || !envelope_.is_plain || config.annotates_client_id ||
      publish.topic.size() > envelope_.routing_key.size())
    convert_properties(origin);
}

void ConvertedPublish::convert_topic(std::string_view topic) {
  const std::string_view fitting = cut_text(topic, key_.size());
  std::ranges::replace_copy(fitting, key_.begin(), '/', '.');
  envelope_.routing_key = {key_.data(), fitting.size()};
  const bool keeps_dots = !config_.matches_routing_keys;
  if (fitting.size() == topic.size() && (!keeps_dots || topic.find('.') == topic.npos)) return;
  routed_topic_ = keeps_dots ? std::string(topic) : mqtt::topic_of(topic);
  envelope_.path = trailer_.topic = routed_topic_;
}

void ConvertedPublish::convert_properties(const Origin& origin) {
  constexpr std::uint64_t kTenYears = 315'360'000;  // The longest expiration, in seconds.
  const mqtt::Properties& from = publish_.properties;
  amqp::Table headers = headers_of_user(from);
  const auto set = [&headers](std::string_view key, std::string_view value) {
    headers.set(key, amqp::Value::text(value));
  };
  if (from.content_type && is_short_ascii(*from.content_type))
    properties_.content_type = from.content_type;
  if (from.response_topic) set(kReplyToTopic, mqtt::key_of(*from.response_topic));
  if (const auto& data = from.correlation_data) {
    if (data->size() <= kShortString && mqtt::is_text(*data)) properties_.correlation_id = data;
    if (!properties_.correlation_id) set(kCorrelationHeader, *data);
  }
  if (from.message_expiry) {
    const std::uint64_t milliseconds =
        std::min<std::uint64_t>(*from.message_expiry, kTenYears) * 1000;
    properties_.expiration = expiration_ = std::to_string(milliseconds);
    trailer_.expires_at = origin.now + milliseconds;
  }
  if (routed_topic_.size() > key_.size()) set("x-mqtt-topic", publish_.topic);
  if (config_.annotates_client_id) set("x-opt-mqtt-client-id", origin.client_id);
  if (headers.empty()) return;
  headers.canonicalize();
  amqp::encode_table(headers_, headers);
  properties_.headers = std::string_view(headers_).substr(4);
}

MessageRef ConvertedPublish::message() const {
  std::string header, trailer;
  amqp::encode_content_header(header, envelope_.body_size, properties_);
  trailer_.append_to(trailer);
  MessageBuilder builder(envelope_.exchange, envelope_.routing_key, header, envelope_.body_size,
                         publish_.qos != 0, trailer);
  builder.append(publish_.payload);
  return builder.finish();
}

std::string ConvertedPublish::topic() const {
  return shown_topic(config_,
                     routed_topic_.empty() ? mqtt::topic_of(envelope_.routing_key) : routed_topic_);
}

// ---- to MQTT ----

// A client would take a topic with a wildcard, or one that is no text, for an error of the broker.
MqttView::MqttView(const Message& message)
    : message_(message), trailer_(MqttTrailer::of(message)), topic_(trailer_.topic) {
  if (!topic_.empty()) return;
  const std::string_view key = message.routing_key();
  std::ranges::replace_copy(key, buffer_.begin(), '.', '/');
  topic_ = {buffer_.data(), key.size()};
  if (trailer_.is_from_mqtt || (mqtt::is_topic(topic_) && mqtt::is_text(topic_))) return;
  const auto is_forbidden = [is_text = mqtt::is_text(topic_)](char each) {
    return each == '+' || each == '#' || (!is_text && static_cast<signed char>(each) <= 0);
  };
  std::replace_if(buffer_.begin(), buffer_.begin() + std::ssize(key), is_forbidden, '_');
  if (key.empty()) topic_ = "/";
}

std::uint8_t MqttView::qos() const {
  if (trailer_.is_from_mqtt) return trailer_.qos;
  return property_list_of(message_).delivery_mode == 2 ? 1 : 0;
}

// A dead letter has lost its expiration, and has kept its trailer. A message of AMQP 1.0 does not
// say when it arrived, so the time that it has left is unknown.
std::optional<std::uint32_t> MqttView::expiry(const QueueHost& clock) const {
  if (trailer_.is_from_mqtt && trailer_.expires_at == 0) return std::nullopt;
  if (Amqp10Trailer::of(message_)) return std::nullopt;
  const auto expiration = property_list_of(message_).expiration;
  if (!expiration) return std::nullopt;
  const auto whole = parse_expiration(*expiration);
  if (!whole) return std::nullopt;
  auto left = static_cast<std::uint64_t>(whole->count());
  if (trailer_.expires_at != 0)
    left = std::min(left, trailer_.expires_at - std::min(trailer_.expires_at, clock.wall_time()));
  return static_cast<std::uint32_t>((left + 999) / 1000);
}

void MqttView::append_properties(std::string& out, const MqttConfig& config) const {
  if (trailer_.is_from_mqtt) return void(out.append(trailer_.properties));
  if (const auto of_amqp10 = Amqp10Trailer::of(message_))
    return append_properties_of_amqp10(out, message_, of_amqp10->body, config.exchange);
  const amqp::PropertyList list = property_list_of(message_);
  mqtt::PropertyWriter to(out);
  if (list.content_type && mqtt::is_text(*list.content_type))
    to.binary(mqtt::Property::kContentType, *list.content_type);
  if (list.correlation_id) to.binary(mqtt::Property::kCorrelationData, *list.correlation_id);
  if (auto headers = amqp::decode_table(list.headers.value_or(""))) {
    headers->canonicalize();
    append_headers(to, *headers, list.correlation_id.has_value());
  }
}

}  // namespace coney
