#pragma once
// How the listeners of one protocol serve WebSockets. Plain values.

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "protocols/websocket/encoder.h"

namespace coney {

struct WebSocketOptions {
  std::string path = "/ws";
  std::vector<std::string> origins{};       // An empty list allows every origin, as does "*".
  std::vector<std::string> subprotocols{};  // The preferred one comes first.
  bool needs_subprotocol = false;
  std::string hsts_policy{};
  bool compresses = false;
  bool takes_http_login = false;
  // With kBinaryStream, clients may not send text either.
  websocket::Messages messages = websocket::Messages::kBinaryStream;
  std::uint64_t max_message_size = UINT64_MAX;
  std::uint64_t max_connections = UINT64_MAX;
  std::chrono::milliseconds idle_timeout{0};  // Zero is no limit.
};

}  // namespace coney
