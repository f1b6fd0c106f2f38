#include "broker/model/amqp10_message/converted_sections.h"

#include <algorithm>
#include <set>
#include <vector>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/deaths.h"
#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/expiration.h"
#include "broker/model/message/mqtt_trailer.h"
#include "protocols/amqp10/address.h"
#include "protocols/mqtt/properties.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

// The trailer has the properties of version 5 as in a packet, but without their length.
mqtt::Properties mqtt_properties_in(const MqttTrailer& trailer) {
  mqtt::Properties properties;
  for (mqtt::Reader from(trailer.properties); !from.at_end();) {
    const auto property = static_cast<mqtt::Property>(from.u8());
    const std::string_view value =
        property == mqtt::Property::kPayloadFormat ? from.bytes(1) : from.binary();
    if (property == mqtt::Property::kContentType) properties.content_type = value;
    if (property == mqtt::Property::kResponseTopic) properties.response_topic = value;
    if (property == mqtt::Property::kCorrelationData) properties.correlation_data = value;
    if (property == mqtt::Property::kUser) properties.user.emplace_back(value, from.binary());
  }
  return properties;
}

// ---- annotations ----

class AnnotationWriter {
 public:
  AnnotationWriter(std::string& out, ReplacedAnnotations replaced)
      : to_(out), replaced_(replaced) {}
  std::uint32_t count() const { return count_; }

  // The publisher's annotations stay, unless the broker has changed the header of one.
  void add_own(const Amqp10Trailer& trailer, const amqp::PropertyList& properties) {
    std::vector<std::string_view> changed;
    for (amqp::Decoder from(trailer.changed_headers); !from.at_end();)
      changed.push_back(from.short_string());
    for (amqp10::Reader from(trailer.annotations); !from.at_end();) {
      const std::string_view key = from.next().data();
      const amqp10::Value value = from.next();
      const bool stays = key == annotation::kDeathsHeader ||
                         !std::ranges::binary_search(changed, annotation::header_of(key));
      if (stays && begin(key)) to_.value(value);
    }
    if (changed.empty()) return;
    for (const auto& [key, value] : read_headers(properties.headers.value_or(""))) {
      if (!std::ranges::binary_search(changed, key)) continue;
      if (key == annotation::kDeathsHeader) {
        add_deaths(value, trailer.death_times);
      } else {
        add_header(key, value);
      }
    }
  }

  void add_converted(const Message& message, const amqp::PropertyList& properties) {
    const HeaderList headers = read_headers(properties.headers.value_or(""));
    const bool has_cc = std::ranges::any_of(headers, is_cc);
    const bool has_type = properties.type && amqp::is_utf8(*properties.type);
    const MqttTrailer trailer = MqttTrailer::of(message);
    const mqtt::Properties of_mqtt = mqtt_properties_in(trailer);
    for (const Header& header : headers) {
      const std::string_view key = header.key;
      const bool is_elsewhere = (key == annotation::kCc && has_cc) ||
                                (key == annotation::kType && has_type) ||
                                (key == annotation::kDeaths && message.has_died()) ||
                                (key == "x-reply-to-topic" && of_mqtt.response_topic) ||
                                (key == "x-correlation-id" && of_mqtt.correlation_data);
      if (key == annotation::kDeathsHeader && message.has_died()) {
        add_deaths(header.value, {});
      } else if (!is_elsewhere) {
        add_header(is_cc(header) ? annotation::kCc : key, header.value);
      }
    }
    if (has_type && begin(annotation::kType)) to_.string(*properties.type);
  }

 private:
  static bool is_cc(const Header& header) {
    return header.key == annotation::kCcHeader && header.value.tag == 'A';
  }
  // Writes the key, unless the annotation is left out.
  bool begin(std::string_view key) {
    const bool is_count = key == annotation::kAcquiredCount || key == annotation::kDeliveryCount;
    if (annotation::is_routing(key) || (replaced_.counts && is_count) ||
        (replaced_.stream_offset && key == annotation::kStreamOffset))
      return false;
    to_.symbol(key);
    ++count_;
    return true;
  }
  void add_header(std::string_view key, const HeaderValue& value) {
    if (annotation::is_allowed(key) && is_ascii(key) && begin(key)) write_header_value(to_, value);
  }
  void add_deaths(const HeaderValue& value, std::string_view times) {
    if (begin(annotation::kDeaths)) write_deaths(to_, value, times);
  }

  amqp10::Writer to_;
  const ReplacedAnnotations replaced_;
  std::uint32_t count_ = 0;
};

// ---- properties ----

void write_id(amqp10::Writer& to, std::optional<std::string_view> id, bool may_be_text) {
  if (!id) return to.null();
  if (const auto uuid = uuid_in_urn(*id)) return to.uuid(*uuid);
  may_be_text&& amqp::is_utf8(*id) ? to.string(*id) : to.binary(*id);
}

void write_symbol(amqp10::Writer& to, std::optional<std::string_view> text) {
  text&& is_ascii(*text) ? to.symbol(*text) : to.null();
}

// Writes the fields in the order of amqp10::Properties.
void write_properties_of_091(amqp10::Writer& to, const amqp::PropertyList& list) {
  if (!list.message_id && !list.user_id && !list.reply_to && !list.correlation_id &&
      !list.content_type && !list.content_encoding && !list.timestamp && !list.app_id)
    return;
  to.descriptor(amqp10::Properties::kDescriptor.number);
  const amqp10::Writer::Mark mark = to.begin();
  write_id(to, list.message_id, true);
  list.user_id ? to.binary(*list.user_id) : to.null();
  to.null();  // to
  to.null();  // subject
  list.reply_to ? to.string(amqp10::queue_address(*list.reply_to)) : to.null();
  write_id(to, list.correlation_id, true);
  write_symbol(to, list.content_type);
  write_symbol(to, list.content_encoding);
  to.null();  // absolute-expiry-time
  list.timestamp ? to.timestamp(static_cast<std::int64_t>(*list.timestamp * 1000)) : to.null();
  list.app_id&& amqp::is_utf8(*list.app_id) ? to.string(*list.app_id) : to.null();
  to.end_fields(mark);
}

// A dead letter no longer names the exchange of MQTT as its own.
std::string_view exchange_of_publisher(const Message& message, const amqp::PropertyList& list) {
  if (!message.has_died()) return message.exchange();
  amqp::Decoder first(amqp::find_encoded(list.headers.value_or(""), "x-first-death-exchange"));
  return first.u8() == 'S' ? first.long_string() : message.exchange();
}

void write_properties_of_mqtt(amqp10::Writer& to, const mqtt::Properties& from,
                              std::string_view exchange) {
  if (!from.content_type && !from.response_topic && !from.correlation_data) return;
  std::string id, address;
  amqp10::Writer id_writer(id);
  write_id(id_writer, from.correlation_data, false);
  amqp10::Properties properties{.correlation_id = amqp10::Value::of(id)};
  if (from.content_type && is_ascii(*from.content_type))
    properties.content_type = from.content_type;
  if (from.response_topic) {
    address = "/exchanges/" + amqp10::percent_encode(exchange) + "/" +
              amqp10::percent_encode(mqtt::key_of(*from.response_topic));
    properties.reply_to = address;
  }
  amqp10::encode(to, properties);
}

// ---- application properties ----

// The section begins with its first key.
class ApplicationPropertyWriter {
 public:
  explicit ApplicationPropertyWriter(amqp10::Writer& to) : to_(to) {}

  amqp10::Writer& key(std::string_view name) {
    if (!mark_) {
      to_.descriptor(amqp10::kApplicationProperties.number);
      mark_ = to_.begin();
    }
    to_.string(name);
    return to_;
  }
  void end() {
    if (mark_) to_.end_map(*mark_);
  }

 private:
  amqp10::Writer& to_;
  std::optional<amqp10::Writer::Mark> mark_;
};

// Application properties may have only simple values.
void write_headers_of_091(amqp10::Writer& to, std::string_view headers) {
  ApplicationPropertyWriter section(to);
  for (const auto& [key, value] : read_headers(headers)) {
    if (!annotation::is_allowed(key) && value.tag != 'A' && value.tag != 'F' && amqp::is_utf8(key))
      write_header_value(section.key(key), value);
  }
  section.end();
}

// They keep their order, and the first of each name counts.
void write_user_properties(amqp10::Writer& to, const mqtt::Properties& from) {
  ApplicationPropertyWriter section(to);
  std::set<std::string_view> seen;
  for (const auto& [key, value] : from.user) {
    if (!annotation::is_allowed(key) && seen.insert(key).second) section.key(key).string(value);
  }
  section.end();
}

}  // namespace

[[gnu::noinline]] amqp10::Header header_section_of(const Message& message,
                                                   const amqp::PropertyList& properties) {
  amqp10::Header header{.durable = properties.delivery_mode == 2, .priority = properties.priority};
  if (!properties.expiration || MqttTrailer::of(message).is_from_mqtt) return header;
  if (const auto time = parse_expiration(*properties.expiration))
    header.ttl = static_cast<std::uint32_t>(std::min<std::int64_t>(time->count(), UINT32_MAX));
  return header;
}

std::uint32_t append_annotations(std::string& out, const Message& message,
                                 const amqp::PropertyList& properties,
                                 ReplacedAnnotations replaced) {
  AnnotationWriter writer(out, replaced);
  if (const auto trailer = Amqp10Trailer::of(message)) {
    writer.add_own(*trailer, properties);
  } else if (properties.headers || properties.type) {
    writer.add_converted(message, properties);
  }
  return writer.count();
}

void append_property_sections(std::string& out, const Message& message,
                              const amqp::PropertyList& properties) {
  amqp10::Writer to(out);
  if (const MqttTrailer trailer = MqttTrailer::of(message); trailer.is_from_mqtt) {
    const mqtt::Properties of_mqtt = mqtt_properties_in(trailer);
    write_properties_of_mqtt(to, of_mqtt, exchange_of_publisher(message, properties));
    write_user_properties(to, of_mqtt);
  } else {
    write_properties_of_091(to, properties);
    if (properties.headers) write_headers_of_091(to, *properties.headers);
  }
}

bool has_encoded_body(const Message& message, const amqp::PropertyList& properties) {
  if (properties.type != annotation::kTypeOfEncodedBody) return false;
  amqp10::Sections sections;
  return !amqp10::split_message(message.body(), sections) &&
         sections.body.data() == message.body().data();
}

}  // namespace coney
