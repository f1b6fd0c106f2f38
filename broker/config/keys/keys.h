#pragma once
// The rows of config_keys(), by what they are about; see config_key.h.

#include <span>

#include "broker/config/config_key.h"

namespace coney {

std::span<const ConfigKey> listener_keys();       // Where clients come in.
std::span<const ConfigKey> tls_keys();            // Certificates and TLS of the AMQP listeners.
std::span<const ConfigKey> connection_keys();     // What a connection may do.
std::span<const ConfigKey> access_keys();         // Who may come in.
std::span<const ConfigKey> definition_keys();     // What exists at the start.
std::span<const ConfigKey> login_keys();          // The backends that check logins.
std::span<const ConfigKey> vhost_default_keys();  // What new vhosts get.
std::span<const ConfigKey> queue_keys();          // Alarms and queues.
std::span<const ConfigKey> management_keys();     // The HTTP API and metrics.
std::span<const ConfigKey> web_keys();            // Their listeners: TLS, limits.
std::span<const ConfigKey> logging_keys();        // What is logged, and where to.
std::span<const ConfigKey> node_keys();           // The node itself.
std::span<const ConfigKey> cluster_keys();
std::span<const ConfigKey> shovel_keys();  // Other nodes.
std::span<const ConfigKey> amqp10_keys();
std::span<const ConfigKey> mqtt_keys();
std::span<const ConfigKey> stomp_keys();
std::span<const ConfigKey> stream_keys();
std::span<const ConfigKey> websocket_keys();
std::span<const ConfigKey> refused_keys();  // What nobody may believe to be in effect.

}  // namespace coney
