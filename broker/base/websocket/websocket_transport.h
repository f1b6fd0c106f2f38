#pragma once
// The server's side of a WebSocket over TCP or TLS, as a plain byte stream. It answers pings and
// close frames by itself, and holds no buffer while it is idle. See transport.h for its thread.

#include <atomic>
#include <memory>
#include <string>

#include "broker/base/transport/transport.h"
#include "broker/base/websocket/websocket_options.h"
#include "protocols/websocket/decoder.h"
#include "protocols/websocket/encoder.h"

namespace coney {

struct UpgradeAnswer;

// What the WebSockets of one protocol share. Any thread.
struct WebSocketSite {
  explicit WebSocketSite(WebSocketOptions given) : options(std::move(given)) {}

  const WebSocketOptions options;
  std::atomic<std::uint64_t> connections{0};  // Those whose handshake has been accepted.
};

class WebSocketTransport final : public Transport {
 public:
  WebSocketTransport(std::unique_ptr<Transport> below, std::shared_ptr<WebSocketSite> site);
  ~WebSocketTransport() override;  // Sends the close code 1001 if no close frame has been sent.

  // Includes the handshake of TLS. A refused request is answered, and then yields kError.
  IoResult handshake() override;
  // A close frame yields kEof, and a frame that breaks a rule yields kError.
  IoResult read(std::span<char> into) override;
  // Bytes count as taken when their frames have been sent. After a close frame they are discarded.
  IoResult write(std::span<const iovec> from) override;
  bool pending() const override;
  void shut_down() override;  // Sends the close code 1000, if the socket takes it now.
  IoResult tick(std::chrono::milliseconds listened) override;

  int fd() const override { return below_->fd(); }
  bool is_websocket() const override { return true; }
  const HttpLogin* http_login() const override { return login_.get(); }
  const PeerIdentity* peer_identity() const override { return below_->peer_identity(); }

 private:
  struct Opening;

  IoResult read_request();
  void prepare(UpgradeAnswer answer);
  IoResult send();
  void send_with_pongs();
  void close(websocket::CloseCode code);
  IoResult answer_ending(const websocket::Ending& ending);

  const std::unique_ptr<Transport> below_;
  const std::shared_ptr<WebSocketSite> site_;
  std::unique_ptr<Opening> opening_;  // Is null after the handshake.
  std::unique_ptr<HttpLogin> login_;
  websocket::Decoder decoder_;
  websocket::Encoder encoder_;
  std::string wire_;  // Whole frames, of which `sent_` bytes have been sent.
  std::size_t sent_ = 0;
  std::size_t encoded_ = 0;  // The owner's bytes that have been encoded, but not reported as taken.
  std::chrono::milliseconds idle_{0};
  bool is_counted_ = false;  // In the site's connections.
  bool has_closed_ = false;
};

}  // namespace coney
