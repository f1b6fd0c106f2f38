#pragma once
// The hosts and ports under which stream clients are told to reach the nodes. Any thread.
//
// Clients behind a load balancer connect until the answer to Open has the address that Metadata has
// named. So all nodes of a cluster give one node the same address. Only a node without other nodes
// may give each client the address that this client has reached.

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "broker/base/transport/socket_address.h"
#include "broker/config/protocol_config.h"
#include "persistence/stored_ids.h"

namespace coney {

struct StreamAddress {
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const StreamAddress&) const = default;
};

// An address is unset if the node has no such listener, or lets no clients in.
struct AdvertisedAddresses {
  std::optional<StreamAddress> plain{}, tls{};
  const std::optional<StreamAddress>& of(bool is_tls) const { return is_tls ? tls : plain; }
  bool operator==(const AdvertisedAddresses&) const = default;
};

class StreamAddresses {
 public:
  // This node, for its own client whose connection has ended at `reached`.
  StreamAddress of_this_node(const StreamConfig& config, bool is_tls,
                             const SocketAddress& reached) const;
  // Returns nothing if the node cannot be reached, or advertises no such address.
  std::optional<StreamAddress> of_other_node(NodeNumber node, bool is_tls) const;

  // ---- for the listeners and the cluster ----
  // What other nodes are to say of this one.
  AdvertisedAddresses own() const;
  void set_own(AdvertisedAddresses addresses);
  void set_other(NodeNumber node, AdvertisedAddresses addresses);
  void set_has_other_nodes(bool has_other_nodes);

 private:
  mutable std::mutex mutex_;
  AdvertisedAddresses own_;
  std::map<NodeNumber, AdvertisedAddresses> others_;
  bool has_other_nodes_ = false;
};

// Returns the address that the configuration sets, completed by `fallback`. As in RabbitMQ, TLS
// falls back on the plain host, but not on the plain port.
StreamAddress configured_address(const StreamConfig& config, bool is_tls, StreamAddress fallback);

}  // namespace coney
