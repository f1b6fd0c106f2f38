#pragma once
// Where a node listens for clients. These are parts of Config, and follow the rules of config.h.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/tls_config.h"

namespace coney {

// `listeners.tcp.<name>` or `listeners.ssl.<name>`. An empty host means every address of both
// families.
struct Listener {
  std::string name;
  std::string host;  // a literal IPv4 or IPv6 address without brackets, or empty
  uint16_t port = 0;

  bool operator==(const Listener&) const = default;
};

// `tcp_listen_options.*`; a buffer size that is unset is left to the kernel.
struct TcpListenConfig {
  int backlog = 1024;  // RabbitMQ: 128
  bool nodelay = true;
  bool keepalive = false;
  std::optional<int> send_buffer;
  std::optional<int> receive_buffer;

  bool operator==(const TcpListenConfig&) const = default;
};

// Devices and browsers reconnect in crowds. The kernel cuts this to `net.core.somaxconn`.
inline constexpr int kCrowdBacklog = 16'384;

// The listeners of MQTT or STOMP without WebSockets, or of the stream protocol. TLS has the options
// of Config::tls.
struct ProtocolListeners {
  std::vector<Listener> tcp, tls;
  TcpListenConfig sockets{.backlog = kCrowdBacklog};
  bool proxy_protocol = false;

  bool empty() const { return tcp.empty() && tls.empty(); }
  bool operator==(const ProtocolListeners&) const = default;
};

// `web_mqtt.*` or `web_stomp.*`
struct WebSocketListeners {
  std::optional<Listener> tcp, tls;
  TlsConfig tls_options;
  int tcp_backlog = kCrowdBacklog, tls_backlog = kCrowdBacklog;
  bool proxy_protocol = false;
  std::optional<std::uint64_t> max_connections;
  std::string path = "/ws";
  std::vector<std::string> origins;  // An empty list allows every origin.
  std::string hsts_policy;           // The value of Strict-Transport-Security, unless it is empty.
  bool compresses = false;
  std::optional<std::uint64_t> max_frame_size;  // In bytes.
  std::chrono::milliseconds idle_timeout{0};    // Zero is no limit.
  bool sends_only_binary = false;               // `web_stomp.ws_frame = binary`
  bool takes_http_login = false;                // `web_stomp.use_http_auth`

  bool empty() const { return !tcp && !tls; }
  bool operator==(const WebSocketListeners&) const = default;
};

}  // namespace coney
