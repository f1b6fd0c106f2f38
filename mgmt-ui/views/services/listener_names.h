#pragma once
// RabbitMQ's names for the protocols of listeners, such as "mqtt/ssl" and "http/web-stomp". Pure.

#include <string_view>

namespace coney::management {

// Returns the listener's name if `given` is another spelling of a plugin's protocol, such as
// "mqtts", "stomp1.2" or "web_mqtt+tls". Otherwise it returns `given`.
std::string_view plugin_listener_named(std::string_view given);

bool is_tls_listener(std::string_view protocol);
// Publishers and consumers connect to it.
bool is_client_listener(std::string_view protocol);

}  // namespace coney::management
