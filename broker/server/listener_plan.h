#pragma once
// The listeners for clients that a configuration asks for, of all protocols. Any thread.

#include <string>
#include <vector>

#include "broker/shard/server_context.h"

namespace coney {

struct PlannedListener {
  Listener listener;
  std::string key;       // The beginning of the configuration keys that set it.
  std::string protocol;  // As in ListenerContext.
  TcpListenConfig sockets;
  const TlsConfig* tls = nullptr;  // Points into the configuration, and is null without TLS.
  bool proxy_protocol = false;
  MakeClient make_client;
  WrapTransport wrap{};

  // The node does not start without it. Releases before 0.4.0 started without opening the listeners
  // of the other protocols, whose ports or certificates may therefore be unavailable.
  bool is_essential() const { return protocol.starts_with("amqp"); }
};

// The order is that of Server::endpoints().
std::vector<PlannedListener> plan_listeners(const Config& config);

// What the clients of other nodes are told of a node with these open listeners.
AdvertisedAddresses advertised_addresses(const Config& config,
                                         const std::vector<ListenerContext>& listeners);

}  // namespace coney
