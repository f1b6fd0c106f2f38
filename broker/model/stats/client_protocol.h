#pragma once
// The table of the protocols that clients speak. The core asks for a protocol's traits, and never
// for its name.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/base/node_versions.h"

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

// The traits that all versions of a protocol share.
struct ProtocolTraits {
  std::string_view key;    // In the audit log, and in front of its settings.
  std::string_view title;  // In errors.
  std::uint64_t since_version = link_version::kOldest;  // All nodes need this link version.
  bool shows_channels = true;      // Otherwise its one channel raises no events.
  bool reports_unroutable = true;  // A message without a queue is a mistake for an operator.
  bool is_named_by_client_id = false;
  bool delays_refused_login = false;  // As RabbitMQ does, to slow down the guessing of passwords.
};

inline constexpr std::array kProtocolTraits{ProtocolTraits{.key = "amqp", .title = "AMQP 0-9-1"},
                                            ProtocolTraits{.key = "mqtt",
                                                           .title = "MQTT",
                                                           .since_version = link_version::kMqtt,
                                                           .shows_channels = false,
                                                           .reports_unroutable = false,
                                                           .is_named_by_client_id = true,
                                                           .delays_refused_login = true},
                                            ProtocolTraits{.key = "stomp", .title = "STOMP"},
                                            ProtocolTraits{.key = "amqp10",
                                                           .title = "AMQP 1.0",
                                                           .since_version = link_version::kAmqp10,
                                                           .delays_refused_login = true},
                                            ProtocolTraits{.key = "stream",
                                                           .title = "the stream protocol",
                                                           .since_version = link_version::kStreams,
                                                           .delays_refused_login = true}};

// The index in kProtocolTraits.
constexpr std::size_t family_of(ClientProtocol protocol) {
  constexpr std::array<std::size_t, 9> kFamilies{0, 1, 1, 1, 2, 2, 2, 3, 4};
  return kFamilies.at(static_cast<std::size_t>(protocol));
}
constexpr const ProtocolTraits& traits_of(ClientProtocol protocol) {
  return kProtocolTraits.at(family_of(protocol));
}

// Metrics tell the sizes of messages apart for so many versions of protocols.
inline constexpr std::size_t kVersionsWithOwnSizes = kMqttVersions;
constexpr std::optional<std::size_t> index_of_own_sizes(ClientProtocol protocol) {
  return is_mqtt(protocol) ? std::optional(mqtt_version_index(protocol)) : std::nullopt;
}

// RabbitMQ's names of one version.
struct ProtocolNames {
  std::string_view listed;  // In the HTTP API. A WebSocket adds "Web " in front.
  std::string_view term;    // In events.
};

constexpr ProtocolNames names_of(ClientProtocol protocol) {
  constexpr std::array kNames{ProtocolNames{"AMQP 0-9-1", "{0,9,1}"},
                              ProtocolNames{"MQTT 3-1", "{'MQTT',{3,1,0}}"},
                              ProtocolNames{"MQTT 3-1-1", "{'MQTT',{3,1,1}}"},
                              ProtocolNames{"MQTT 5-0", "{'MQTT',{5,0}}"},
                              ProtocolNames{"STOMP 1.0", "{'STOMP',\"1.0\"}"},
                              ProtocolNames{"STOMP 1.1", "{'STOMP',\"1.1\"}"},
                              ProtocolNames{"STOMP 1.2", "{'STOMP',\"1.2\"}"},
                              ProtocolNames{"AMQP 1-0", "{1,0}"},
                              ProtocolNames{"stream", "stream"}};
  return kNames.at(static_cast<std::size_t>(protocol));
}

}  // namespace coney
