#pragma once
// The ports on which a node accepts clients, and their TLS credentials. The first shard accepts for
// all of them. Used by the main thread, unless noted otherwise. A Failure is a sentence.

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/transport/endpoint.h"

namespace coney {

class ListenSocket;
struct ServerContext;

class ClientListeners {
 public:
  using Failure = std::optional<std::string>;

  // This class fills in the context's `listeners` and `make_direct_client`, and this node's
  // `stream_addresses`. It calls `addresses_changed` after each change of these.
  ClientListeners(ServerContext& context, std::function<void()> addresses_changed);
  ~ClientListeners();

  // Precedes open(). Listeners with the same TLS options share their credentials.
  Failure load_credentials();
  void drop_credentials();
  // Reads the certificates again if their files have changed, and logs the outcome.
  void reload_credentials();

  // Opens the configured ports. One that is not essential (listener_plan.h) may stay closed.
  // REQUIRES: the shards exist, and their threads have not started.
  Failure open();
  // Undoes open(). The sockets belong to the first shard, which closes them.
  void forget() { endpoints_.clear(); }
  // See Server::endpoints().
  const std::vector<Endpoint>& endpoints() const { return endpoints_; }

  // See the methods of Server that have these names, also for their threads.
  void turn_clients_away(const std::string& reason);
  Failure let_clients_in();
  bool lets_clients_in() const { return lets_clients_in_.load(std::memory_order_relaxed); }

 private:
  struct Port;

  Failure open(const Port& port);
  void accept_from(ListenSocket socket, std::uint32_t listener);
  void advertise();

  ServerContext& context_;
  const std::function<void()> addresses_changed_;
  std::vector<Port> ports_;  // In the order of ServerContext::listeners, as is the next.
  std::vector<Endpoint> endpoints_;
  std::atomic<bool> lets_clients_in_{true};
};

}  // namespace coney
