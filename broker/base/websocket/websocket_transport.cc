#include "broker/base/websocket/websocket_transport.h"

#include <array>
#include <cassert>
#include <utility>

#include "broker/base/websocket/upgrade_request.h"

namespace coney {

using websocket::CloseCode;

struct WebSocketTransport::Opening {
  UpgradeRequest request;
  bool is_answered = false;
  std::string refusal;
};

WebSocketTransport::WebSocketTransport(std::unique_ptr<Transport> below,
                                       std::shared_ptr<WebSocketSite> site)
    : below_(std::move(below)), site_(std::move(site)), opening_(std::make_unique<Opening>()) {}

WebSocketTransport::~WebSocketTransport() {
  if (is_counted_) site_->connections.fetch_sub(1);
  close(CloseCode::kGoingAway);
}

// ---- opening ----

IoResult WebSocketTransport::handshake() {
  if (!opening_) return {};
  if (IoResult result = below_->handshake(); result.status != IoStatus::kOk) return result;
  if (IoResult result = read_request(); result.status != IoStatus::kOk) return result;
  if (IoResult result = send(); result.status != IoStatus::kOk) return result;
  if (!opening_->refusal.empty()) {
    below_->shut_down();
    return {IoStatus::kError, 0, opening_->refusal};
  }
  opening_.reset();
  return {};
}

IoResult WebSocketTransport::read_request() {
  std::array<char, 4096> buffer{};
  while (!opening_->is_answered) {
    IoResult result = below_->read(buffer);
    if (result.status != IoStatus::kOk) return result;
    auto answer = opening_->request.take({buffer.data(), result.bytes}, site_->options);
    if (answer) prepare(std::move(*answer));
  }
  return {};
}

void WebSocketTransport::prepare(UpgradeAnswer answer) {
  const WebSocketOptions& options = site_->options;
  is_counted_ = answer.refusal.empty();
  if (is_counted_ && site_->connections.fetch_add(1) >= options.max_connections) {
    site_->connections.fetch_sub(1);
    is_counted_ = false;
    answer = too_many_websockets();
  }
  opening_->is_answered = true;
  opening_->refusal = std::move(answer.refusal);
  wire_ = std::move(answer.response);
  if (!is_counted_) return;
  if (answer.login) login_ = std::make_unique<HttpLogin>(std::move(*answer.login));
  const bool takes_text = options.messages != websocket::Messages::kBinaryStream;
  decoder_ = websocket::Decoder({takes_text, answer.compresses, options.max_message_size});
  decoder_.hold(opening_->request.rest());
  encoder_ = websocket::Encoder(options.messages, answer.compresses);
}

// ---- reading ----

bool WebSocketTransport::pending() const {
  return decoder_.ending() || decoder_.has_more() || below_->pending();
}

IoResult WebSocketTransport::read(std::span<char> into) {
  assert(!opening_);
  std::size_t fresh = 0;
  if (!decoder_.ending() && !decoder_.has_more()) {
    IoResult result = below_->read(into);
    if (result.status != IoStatus::kOk) return result;
    fresh = result.bytes;
  }
  idle_ = {};
  const std::size_t size = decoder_.decode(into, fresh);
  if (encoded_ == 0) send_with_pongs();  // Otherwise the owner is going to call write().
  if (size != 0) return {IoStatus::kOk, size, {}};
  if (const auto& ending = decoder_.ending()) return answer_ending(*ending);
  // TLS may hold more while the socket stays silent. To wait for writability brings the owner back
  // soon, whereas a loop here would let an endless stream of pings occupy the shard.
  return {below_->pending() ? IoStatus::kWantWrite : IoStatus::kWantRead, 0, {}};
}

IoResult WebSocketTransport::answer_ending(const websocket::Ending& ending) {
  close(ending.code);
  if (ending.fault.empty()) return {IoStatus::kEof, 0, {}};
  return {IoStatus::kError, 0, "WebSocket: " + std::string(ending.fault)};
}

// ---- writing ----

IoResult WebSocketTransport::write(std::span<const iovec> from) {
  assert(!opening_);
  if (has_closed_) {
    IoResult discarded;
    for (const iovec& buffer : from) discarded.bytes += buffer.iov_len;
    return discarded;
  }
  if (encoded_ == 0) {
    if (wire_.empty()) wire_ = decoder_.take_pongs();
    encoded_ = encoder_.encode(from, wire_);
  }
  IoResult result = send();
  if (result.status == IoStatus::kOk) result.bytes = std::exchange(encoded_, 0);
  return result;
}

// The result counts no bytes, because those on the wire are not the owner's.
IoResult WebSocketTransport::send() {
  while (sent_ != wire_.size()) {
    const iovec rest{wire_.data() + sent_, wire_.size() - sent_};
    IoResult result = below_->write({&rest, 1});
    sent_ += std::exchange(result.bytes, 0);
    if (result.status != IoStatus::kOk) return result;
  }
  std::string().swap(wire_);
  sent_ = 0;
  return {};
}

// What the socket does not take now is left to the next read(), write() or tick().
void WebSocketTransport::send_with_pongs() {
  if (wire_.empty() && !has_closed_) wire_ = decoder_.take_pongs();
  send();
}

void WebSocketTransport::close(CloseCode code) {
  if (opening_ || std::exchange(has_closed_, true)) return;
  wire_ += decoder_.take_pongs();
  websocket::append_close(wire_, code);
  send();
}

void WebSocketTransport::shut_down() {
  close(CloseCode::kNormal);
  below_->shut_down();
}

IoResult WebSocketTransport::tick(std::chrono::milliseconds listened) {
  if (opening_ || has_closed_) return {};
  send_with_pongs();
  idle_ += listened;
  const auto limit = site_->options.idle_timeout;
  if (limit.count() == 0 || idle_ <= limit) return {};
  return {IoStatus::kError, 0, "the WebSocket was idle for longer than ws_opts.idle_timeout"};
}

}  // namespace coney
