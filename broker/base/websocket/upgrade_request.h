#pragma once
// The HTTP request that opens a WebSocket, and the server's answer (RFC 6455, section 4.2). Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/transport/transport.h"
#include "broker/base/websocket/websocket_options.h"

namespace coney {

struct UpgradeAnswer {
  std::string response;
  std::string refusal{};  // For the log. It is empty if the response opens the WebSocket.
  bool compresses = false;
  std::optional<HttpLogin> login{};
};

class UpgradeRequest {
 public:
  static constexpr std::size_t kMaxSize = std::size_t{32}
                                          << 10;  // Browsers send all their cookies.

  // Returns the answer as soon as it is known. REQUIRES: no answer has been returned yet.
  std::optional<UpgradeAnswer> take(std::string_view bytes, const WebSocketOptions& options);
  // The bytes that came behind a request that has been accepted.
  std::string_view rest() const { return bytes_; }

 private:
  std::string bytes_;
};

// The answer of a listener that has reached its limit of connections.
UpgradeAnswer too_many_websockets();

}  // namespace coney
