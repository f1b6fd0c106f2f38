#pragma once
// Converts messages between MQTT and AMQP, as RabbitMQ does. The way from MQTT to AMQP 1.0 is in
// broker/model/amqp10_message/.
//
// Within the broker, topics and filters have their *routed* form: Sparkplug's dot is hidden if
// mqtt.sparkplug is set, and with mqtt.topic_matching = routing_key every other dot is a slash.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/client/envelope.h"
#include "broker/config/protocol_config.h"
#include "broker/model/message/mqtt_trailer.h"
#include "protocols/mqtt/client_packets.h"

namespace coney {

class QueueHost;

std::string routed_filter(const MqttConfig& config, std::string_view filter);
// Turns a routed topic or filter into the one that clients see.
std::string shown_topic(const MqttConfig& config, std::string_view routed);

// A PUBLISH or a will. The arguments outlive it.
class ConvertedPublish {
 public:
  struct Origin {
    std::string_view client_id;
    bool has_no_local = false;  // Some subscription of the client has that option.
    std::uint64_t token = 0;
    std::uint64_t now = 0;  // Milliseconds since 1970. Only a message with an expiry needs it.
  };

  ConvertedPublish(const MqttConfig& config, const mqtt::Publish& publish, const Origin& origin);
  ConvertedPublish(const ConvertedPublish&) = delete;
  ConvertedPublish& operator=(const ConvertedPublish&) = delete;

  // The size is not checked.
  const Envelope& envelope() const { return envelope_; }
  MessageRef message() const;
  // The topic as subscribers see it.
  std::string topic() const;

 private:
  void convert_topic(std::string_view topic);
  void convert_properties(const Origin& origin);

  const MqttConfig& config_;
  const mqtt::Publish& publish_;
  std::array<char, UINT8_MAX> key_;  // NOLINT(*-member-init): the key's size says what is set.
  std::string routed_topic_;         // Is empty if the key expresses the topic.
  std::string headers_, expiration_;
  amqp::PropertyList properties_;
  MqttTrailer trailer_;
  Envelope envelope_;
};

// A message of any protocol as MQTT's subscribers see it. The message outlives it.
class MqttView {
 public:
  explicit MqttView(const Message& message);
  MqttView(const MqttView&) = delete;
  MqttView& operator=(const MqttView&) = delete;

  const Message& message() const { return message_; }
  const MqttTrailer& trailer() const { return trailer_; }
  std::string_view routed_topic() const { return topic_; }
  std::uint8_t qos() const;
  // Returns the seconds that the message has left, or nullopt if it has no expiration.
  std::optional<std::uint32_t> expiry(const QueueHost& clock) const;
  // Appends the properties of version 5, apart from the expiry.
  void append_properties(std::string& out, const MqttConfig& config) const;

 private:
  const Message& message_;
  const MqttTrailer trailer_;
  std::array<char, UINT8_MAX> buffer_;  // NOLINT(*-member-init): topic_ says what is set.
  std::string_view topic_;
};

}  // namespace coney
