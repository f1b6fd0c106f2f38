#pragma once
// What clients and their channels are called.

#include <string>
#include <string_view>

#include "broker/model/stats/stats_event.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

// The name that a client gives its connection, which is the client id in MQTT; empty: none.
inline std::string_view client_name(const ConnectionFacts& connection) {
  const amqp::Table* properties = connection.client_properties.get();
  const std::string_view key = is_mqtt(connection.protocol) ? "client_id" : "connection_name";
  const amqp::Value* name = properties ? properties->find(key) : nullptr;
  const std::string* text = name ? name->as_string() : nullptr;
  return text ? std::string_view(*text) : std::string_view();
}

// "127.0.0.1:40112 -> 127.0.0.1:5672 (1)". A hidden channel has an empty name.
inline std::string channel_name(const ConnectionStats& connection, ChannelNumber number) {
  if (!shows_channels(*connection.facts)) return {};
  return connection.facts->name + " (" + std::to_string(number) + ")";
}

}  // namespace coney::management
