#include "broker/server/client_listeners.h"

#include <future>
#include <map>
#include <memory>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/base/transport/revocation_lists.h"
#include "broker/config/tls_options.h"
#include "broker/protocols/amqp091/make_connection.h"
#include "broker/server/acceptor.h"
#include "broker/server/listener_plan.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"

namespace coney {

namespace {

// Returns the failure if it has to end the start, and otherwise logs it.
ClientListeners::Failure unless_dispensable(const PlannedListener& plan,
                                            const std::string& reason) {
  if (plan.is_essential()) return reason;
  log::error(log::Category::kConnection, "the listener {} stays closed: {}", plan.key, reason);
  return std::nullopt;
}

void log_warnings(const TlsCredentials& credentials) {
  const auto context = credentials.current();
  for (const std::string& warning : context->warnings())
    log::warning(log::Category::kConnection, "{}", warning);
}

}  // namespace

struct ClientListeners::Port {
  PlannedListener plan;
  std::shared_ptr<TlsCredentials> credentials;  // Is null without TLS.

  SetupResult<std::vector<ListenSocket>> listen(const Endpoint& endpoint) const {
    const TcpListenConfig& sockets = plan.sockets;
    return ListenSocket::open(endpoint,
                              {sockets.backlog, sockets.nodelay, sockets.keepalive,
                               sockets.send_buffer, sockets.receive_buffer},
                              1);
  }
};

ClientListeners::ClientListeners(ServerContext& context, std::function<void()> addresses_changed)
    : context_(context), addresses_changed_(std::move(addresses_changed)) {
  context_.make_direct_client = make_connection;
}

ClientListeners::~ClientListeners() = default;

ClientListeners::Failure ClientListeners::load_credentials() {
  std::map<const TlsConfig*, std::shared_ptr<TlsCredentials>> loaded;
  for (PlannedListener& plan : plan_listeners(context_.config)) {
    std::shared_ptr<TlsCredentials>& credentials = loaded[plan.tls];
    if (plan.tls && !credentials) {
      auto opened = TlsCredentials::open(tls_options(*plan.tls));
      if (!opened) {
        if (Failure failure = unless_dispensable(plan, opened.error().reason)) return failure;
        continue;
      }
      credentials = std::move(*opened);
      log_warnings(*credentials);
    }
    ports_.push_back({std::move(plan), credentials});
  }
  return std::nullopt;
}

void ClientListeners::drop_credentials() {
  ports_.clear();
}

// Shared credentials are reloaded for their first listener, and are unchanged for the others.
void ClientListeners::reload_credentials() {
  for (const std::string& warning : take_download_warnings())
    log::warning(log::Category::kConnection, "{}", warning);
  for (const Port& port : ports_) {
    if (!port.credentials) continue;
    const TlsReloadResult result = port.credentials->reload_if_changed();
    if (result.outcome == TlsReload::kReloaded) {
      log::info(log::Category::kConnection, "TLS certificates reloaded");
      log_warnings(*port.credentials);
    } else if (result.outcome == TlsReload::kFailed) {
      log::error(log::Category::kConnection,
                 "cannot reload the TLS certificates; the previous certificates remain in use: {}",
                 result.reason);
    }
  }
}

ClientListeners::Failure ClientListeners::open() {
  for (Port& port : std::exchange(ports_, {})) {
    if (const Failure reason = open(port)) {
      if (Failure failure = unless_dispensable(port.plan, *reason)) return failure;
      continue;
    }
    ports_.push_back(std::move(port));
  }
  advertise();
  return std::nullopt;
}

void ClientListeners::advertise() {
  AdvertisedAddresses addresses;
  if (lets_clients_in()) addresses = advertised_addresses(context_.config, context_.listeners);
  if (addresses == context_.stream_addresses->own()) return;
  context_.stream_addresses->set_own(std::move(addresses));
  addresses_changed_();
}

// The kernel queues connections from here on; they are accepted when the first shard's thread runs.
ClientListeners::Failure ClientListeners::open(const Port& port) {
  const PlannedListener& plan = port.plan;
  auto endpoint = Endpoint::make(plan.listener.host, plan.listener.port);
  if (!endpoint) return endpoint.error().reason;
  auto sockets = port.listen(*endpoint);
  if (!sockets) return sockets.error().reason;
  ListenSocket& socket = sockets->front();
  endpoints_.push_back(socket.endpoint());
  log::info(log::Category::kConnection, "listening on {} ({})", socket.endpoint().to_string(),
            !plan.is_essential() ? plan.protocol
            : plan.tls           ? "TLS"
                                 : "TCP");
  const auto index = static_cast<std::uint32_t>(context_.listeners.size());
  context_.listeners.push_back({plan.listener.name, plan.make_client, plan.protocol,
                                socket.endpoint(), port.credentials, plan.proxy_protocol,
                                plan.wrap});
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
  advertise();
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
  for (std::size_t index = 0; index != endpoints_.size(); ++index) {
    auto opened = ports_[index].listen(endpoints_[index]);
    if (!opened) return opened.error().reason;
    sockets->push_back(std::move(opened->front()));
  }
  context_.shards.front()->deliver_task([this, sockets] {
    for (std::uint32_t index = 0; index != sockets->size(); ++index)
      accept_from(std::move((*sockets)[index]), index);
  });
  lets_clients_in_.store(true);
  advertise();
  return std::nullopt;
}

}  // namespace coney
