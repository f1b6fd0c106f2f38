#include "broker/server/client_listeners.h"

#include <future>
#include <memory>

#include "broker/config/tls_options.h"
#include "broker/connection/make_connection.h"
#include "broker/log/log.h"
#include "broker/server/acceptor.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"

namespace coney {
namespace {

SocketOptions socket_options(const TcpListenConfig& config) {
  return {config.backlog, config.nodelay, config.keepalive, config.send_buffer,
          config.receive_buffer};
}

}  // namespace

ClientListeners::ClientListeners(ServerContext& context) : context_(context) {
  context_.make_client = make_connection;
}

ClientListeners::Failure ClientListeners::load_credentials() {
  if (context_.config.tls_listeners.empty()) return std::nullopt;
  auto credentials = TlsCredentials::open(tls_options(context_.config.tls));
  if (!credentials) return credentials.error().reason;
  context_.tls = std::move(*credentials);
  return std::nullopt;
}

void ClientListeners::drop_credentials() {
  context_.tls.reset();
}

void ClientListeners::reload_credentials() {
  if (!context_.tls) return;
  const TlsReloadResult result = context_.tls->reload_if_changed();
  if (result.outcome == TlsReload::kReloaded) {
    log::info(log::Category::kConnection, "TLS certificates reloaded");
  } else if (result.outcome == TlsReload::kFailed) {
    log::error(log::Category::kConnection,
               "cannot reload the TLS certificates; the previous certificates remain in use: {}",
               result.reason);
  }
}

ClientListeners::Failure ClientListeners::open() {
  for (const Listener& listener : context_.config.tcp_listeners) {
    if (Failure failure = open(listener, false)) return failure;
  }
  for (const Listener& listener : context_.config.tls_listeners) {
    if (Failure failure = open(listener, true)) return failure;
  }
  return std::nullopt;
}

// The kernel queues connections from here on; they are accepted when the first shard's thread runs.
ClientListeners::Failure ClientListeners::open(const Listener& listener, bool tls) {
  auto endpoint = Endpoint::make(listener.host, listener.port);
  if (!endpoint) return endpoint.error().reason;
  auto sockets = ListenSocket::open(*endpoint, socket_options(context_.config.tcp_listen), 1);
  if (!sockets) return sockets.error().reason;
  ListenSocket& socket = sockets->front();
  endpoints_.push_back(socket.endpoint());
  log::info(log::Category::kConnection, "listening on {} ({})", socket.endpoint().to_string(),
            tls ? "TLS" : "TCP");
  const auto index = static_cast<std::uint32_t>(context_.listeners.size());
  context_.listeners.push_back({listener.name, tls});
  accept_from(std::move(socket), index);
  return std::nullopt;
}

void ClientListeners::accept_from(ListenSocket socket, std::uint32_t listener) {
  Shard& first = *context_.shards.front();
  first.connections().keep_listening(
      std::make_unique<Acceptor>(first, std::move(socket), listener));
}

// Who was accepted before the listeners have gone lies in a shard's inbox before the word to close
// the connections.
void ClientListeners::turn_clients_away(const std::string& reason) {
  if (!lets_clients_in_.exchange(false)) return;
  std::promise<void> closed;
  context_.shards.front()->deliver_task([this, &reason, &closed] {
    context_.shards.front()->connections().stop_listening();
    for (Shard* shard : context_.shards) {
      shard->deliver_task([shard, reason] { shard->connections().close_all(reason); });
    }
    closed.set_value();
  });
  closed.get_future().wait();  // or the ports could not be opened again at once
}

ClientListeners::Failure ClientListeners::let_clients_in() {
  if (lets_clients_in()) return std::nullopt;
  auto sockets = std::make_shared<std::vector<ListenSocket>>();
  for (const Endpoint& endpoint : endpoints_) {
    auto opened = ListenSocket::open(endpoint, socket_options(context_.config.tcp_listen), 1);
    if (!opened) return opened.error().reason;
    sockets->push_back(std::move(opened->front()));
  }
  context_.shards.front()->deliver_task([this, sockets] {
    for (std::uint32_t index = 0; index != sockets->size(); ++index)
      accept_from(std::move((*sockets)[index]), index);
  });
  lets_clients_in_.store(true);
  return std::nullopt;
}

}  // namespace coney
