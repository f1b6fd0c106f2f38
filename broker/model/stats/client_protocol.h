#pragma once
// The protocols that clients speak, and RabbitMQ's names for them.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace coney {

// The values travel between nodes, so new ones come last.
enum class ClientProtocol : std::uint8_t {
  kAmqp091,
  kMqtt31,
  kMqtt311,
  kMqtt5,
  kStomp10,
  kStomp11,
  kStomp12,
  kAmqp10,
  kStream,
};

constexpr bool is_mqtt(ClientProtocol protocol) {
  return protocol >= ClientProtocol::kMqtt31 && protocol <= ClientProtocol::kMqtt5;
}
constexpr bool is_stomp(ClientProtocol protocol) {
  return protocol >= ClientProtocol::kStomp10 && protocol <= ClientProtocol::kStomp12;
}

inline constexpr std::size_t kMqttVersions = 3;
// REQUIRES: is_mqtt(protocol)
constexpr std::size_t mqtt_version_index(ClientProtocol protocol) {
  return static_cast<std::size_t>(protocol) - static_cast<std::size_t>(ClientProtocol::kMqtt31);
}

struct ProtocolNames {
  std::string_view listed;  // In the HTTP API. A WebSocket adds "Web " in front.
  std::string_view term;    // In events.
  std::string_view key;     // In the audit log.
};

constexpr ProtocolNames names_of(ClientProtocol protocol) {
  constexpr std::array kNames{ProtocolNames{"AMQP 0-9-1", "{0,9,1}", "amqp"},
                              ProtocolNames{"MQTT 3-1", "{'MQTT',{3,1,0}}", "mqtt"},
                              ProtocolNames{"MQTT 3-1-1", "{'MQTT',{3,1,1}}", "mqtt"},
                              ProtocolNames{"MQTT 5-0", "{'MQTT',{5,0}}", "mqtt"},
                              ProtocolNames{"STOMP 1.0", "{'STOMP',\"1.0\"}", "stomp"},
                              ProtocolNames{"STOMP 1.1", "{'STOMP',\"1.1\"}", "stomp"},
                              ProtocolNames{"STOMP 1.2", "{'STOMP',\"1.2\"}", "stomp"},
                              ProtocolNames{"AMQP 1-0", "{1,0}", "amqp10"},
                              ProtocolNames{"stream", "stream", "stream"}};
  return kNames.at(static_cast<std::size_t>(protocol));
}

}  // namespace coney
