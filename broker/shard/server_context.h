#pragma once
// What all shards share, fixed before they start. Everything here is immutable or safe for any
// thread.

#include <algorithm>
#include <any>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/transport/endpoint.h"
#include "broker/base/transport/socket_address.h"
#include "broker/base/transport/tls_credentials.h"
#include "broker/base/transport/transport.h"
#include "broker/base/transport/trusted_sources.h"
#include "broker/config/config.h"
#include "broker/model/stats/vhost_meters.h"
#include "broker/model/trace/audit_event.h"
#include "broker/shard/shard_client.h"
#include "broker/shard/stream_addresses.h"

namespace coney {

class Shard;
class Topology;
class ConnectionLimits;
class StatsReceiver;
class LiveSettings;
class Logins;

// Makes the connection of a client; the name of its listener outlives it.
using MakeClient = std::function<std::unique_ptr<ShardClient>(
    Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
    const SocketAddress& client, const SocketAddress& server, const std::string& listener)>;

// Puts a further layer, such as WebSocket, on the TCP or TLS of an accepted socket. Any shard.
using WrapTransport = std::function<std::unique_ptr<Transport>(std::unique_ptr<Transport> below)>;

// One listening endpoint, shared by the shards that accept from it.
struct ListenerContext {
  std::string name;
  MakeClient make_client;
  std::string protocol = "amqp";  // RabbitMQ's name, such as "amqp/ssl" or "http/web-stomp".
  Endpoint endpoint{};            // With the real port.
  std::shared_ptr<TlsCredentials> tls{};  // Is null without TLS.
  bool proxy_protocol = false;
  WrapTransport wrap{};  // May be empty.
};

class PeerLinks;

// This node among others.
struct ClusterContext {
  NodeNumber self{};  // 0: there is no cluster
  MemberId member{};
  std::uint64_t incarnation = 0;
  PeerLinks* links = nullptr;
  // Of slots, minus one: other nodes know ids of earlier runs, which must name nothing.
  std::uint32_t first_generation = 0;
  std::vector<MemberId> lost{};  // see MemberStore

  bool is_lost(MemberId id) const { return std::ranges::find(lost, id) != lost.end(); }
};

struct ServerContext {
  Config config;
  std::string node_name;
  std::vector<Shard*> shards;  // by ShardId
  Topology* topology = nullptr;
  ClusterContext cluster;
  MakeClient make_direct_client;           // For clients in this process.
  std::vector<ListenerContext> listeners;  // In the order of Server::endpoints().
  TrustedSources trusted_proxies;
  ConnectionLimits* limits = nullptr;
  std::shared_ptr<VhostMeters> meters = std::make_shared<VhostMeters>();
  LiveSettings* live = nullptr;
  Logins* logins = nullptr;
  // Pointers to the objects that protocols keep for the whole node, one of each type.
  std::vector<std::any> protocol_services;
  template <typename Service>
  Service* find_service() const {
    for (const std::any& each : protocol_services) {
      if (const auto* service = std::any_cast<Service*>(&each)) return *service;
    }
    return nullptr;
  }
  std::shared_ptr<StreamAddresses> stream_addresses = std::make_shared<StreamAddresses>();
  StatsReceiver* stats = nullptr;  // null: nobody wants to know
  AuditReceiver* audit_log = nullptr;
  void audit(AuditEvent event) const {
    if (audit_log) audit_log->record(std::move(event));
  }
  // May be set at any time; for what is a date, and never for a duration.
  std::function<std::chrono::system_clock::time_point()> wall_clock =
      std::chrono::system_clock::now;
  std::chrono::milliseconds refused_login_delay{3000};  // See ProtocolTraits.
  std::chrono::milliseconds shut_down_grace{800};       // for clients to answer connection.close
};

}  // namespace coney
