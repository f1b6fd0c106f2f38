#pragma once
// Every setting of a Coney node, checked and typed. Plain values: made once by load_config()
// (config_loader.h) before any thread starts, then only read, so any shard may hold a reference.
// Names, units and defaults are those of rabbitmq.conf unless a comment says otherwise; the table
// in keys/ has key, bounds and help for each field, and a test holds the defaults here
// against that table.

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "broker/base/log/log_config.h"
#include "broker/config/listener_config.h"
#include "broker/config/login_config.h"
#include "broker/config/password_rules.h"
#include "broker/config/protocol_config.h"
#include "broker/config/tls_config.h"

namespace coney {

// One network of `proxy_protocol.trusted_sources`; an IPv4 network has 4 bytes, IPv6 has 16.
struct Network {
  std::vector<uint8_t> address;
  int prefix_bits = 0;

  bool operator==(const Network&) const = default;
};

// Where the name of a user with a client certificate comes from (`ssl_cert_login_from`).
enum class CertificateName : uint8_t { kDistinguishedName, kCommonName, kAlternativeName };

// What a confirm of a persistent message promises: that the message survives a power failure, the
// end of the broker's process, or neither.
enum class Durability : std::uint8_t { kFsync, kWrite, kNone };  // strictest first

// The user, vhost and permissions that are made when the data directory is empty.
struct DefaultDefinitions {
  std::string vhost = "/";
  std::string user = "guest";
  std::string password = "guest";
  std::string configure = ".*";  // regular expressions
  std::string write = ".*";
  std::string read = ".*";
  std::vector<std::string> tags = {"administrator"};
  PasswordHashing hashing = PasswordHashing::kSha256;

  bool operator==(const DefaultDefinitions&) const = default;
};

// What a new vhost gets whose name matches a pattern: users with their permissions, limits (of the
// first that match) and operator policies. Patterns are RE2 and searched for in the name.
struct VhostDefaults {
  struct User {
    std::string vhost_pattern = ".*";
    std::string password;  // empty: no login by password
    std::string configure = ".*";
    std::string write = ".*";
    std::string read = ".*";
    std::vector<std::string> tags;
    bool operator==(const User&) const = default;
  };
  struct Limits {
    std::string vhost_pattern = ".*";
    std::optional<std::int64_t> max_connections;
    std::optional<std::int64_t> max_queues;
    std::optional<std::int64_t> max_stored_bytes{}, max_publish_rate{};
    bool operator==(const Limits&) const = default;
  };
  struct OperatorPolicy {
    std::string vhost_pattern = ".*";
    std::string queue_pattern = ".*";
    std::string apply_to = "all";  // as policies have it: queues, classic_queues, ...
    std::map<std::string, std::int64_t> definition;
    bool operator==(const OperatorPolicy&) const = default;
  };
  std::map<std::string, User> users;  // by name, as the policies; limits by what they are called
  std::map<std::string, Limits> limits;
  std::map<std::string, OperatorPolicy> policies;
  PasswordHashing hashing = PasswordHashing::kSha256;
  bool operator==(const VhostDefaults&) const = default;
};

// For the whole cluster. Unset: no limit.
struct ObjectLimits {
  std::optional<uint64_t> vhosts, queues, exchanges;
  bool operator==(const ObjectLimits&) const = default;
};

// A limit that is either a number of bytes or a share of the memory that this process may use; the
// absolute one wins.
struct ResourceLimit {
  std::optional<uint64_t> absolute;
  std::optional<double> relative;

  bool operator==(const ResourceLimit&) const = default;
};

// Where replicas go. Each node tells the cluster its values; see topology/placement.h.
struct PlacementConfig {
  std::map<std::string, std::string> node_tags;
  std::string zone_tag;
  std::size_t quorum_replicas = 0;  // 0: not set.
  bool operator==(const PlacementConfig&) const = default;
};

// The other nodes, and how they know each other.
struct ClusterConfig {
  std::string secret;              // empty: there is no cluster
  std::string accepted_secret;     // Other nodes may use this one instead, during a rotation.
  std::vector<std::string> nodes;  // to look for at the first start: rabbit@host, maybe this one
  std::string dns_host;            // whose addresses are those of the nodes, in place of `nodes`
  std::string seed_node;           // If it is set, no other node may bootstrap the cluster.
  std::size_t size_hint = 0;       // how many nodes there are to be
  // A new node that finds no other node bootstraps alone after so many intervals; unset: never.
  std::optional<std::uint32_t> discovery_retries = 30;
  std::chrono::milliseconds discovery_interval{1'000};
  // Why the peer discovery that the configuration asks for cannot work; empty if it can.
  std::string discovery_fault;
  std::string ip;  // of the links; empty: all addresses
  std::uint16_t port = 25672;
  std::map<std::string, std::uint16_t> node_ports;  // Exceptions, by the name before the @.
  // A silent node keeps its exclusive and transient queues for this long.
  std::chrono::seconds net_ticktime{60};
  TlsConfig tls;  // without a certificate: the links are plain

  std::uint16_t port_of(const std::string& node) const {
    const auto found = node_ports.find(node.substr(0, node.find('@')));
    return found == node_ports.end() ? port : found->second;
  }
  bool operator==(const ClusterConfig&) const = default;
};

// How long an HTTP client may take, and how much it may ask for.
struct HttpLimits {
  std::chrono::milliseconds idle{75'000};  // between two requests
  std::chrono::milliseconds step{30'000};  // without any progress of a body or an answer
  std::uint32_t requests = 0;              // of one connection; 0: no limit

  bool operator==(const HttpLimits&) const = default;
};

// `management.*`: the HTTP API.
struct ManagementConfig {
  // Where it listens; none: it does not. TLS alone where a certificate is given and nothing else is
  // said.
  std::optional<Listener> tcp = Listener{"http", "", 15672};
  std::optional<Listener> tls_listener;
  TlsConfig tls;
  HttpLimits http, https;                 // of `tcp` and `tls_listener`
  std::string path_prefix;                // "/rabbit", without a slash at its end
  std::vector<std::string> cors_origins;  // "*" is every one
  std::chrono::seconds cors_max_age{1'800};
  // They replace an answer's own headers of these names, which are in lower case.
  std::map<std::string, std::string> headers;
  std::chrono::minutes login_session_timeout{480};
  bool disable_stats = false;
  // `management.restrictions.*`. They do not apply to coneyctl on the node itself.
  bool forbids_operator_policy_changes = false, forbids_replica_changes = false;
  bool reference_needs_login = false;
  // In bytes; 0 switches the file off.
  std::int64_t history_size = 1'000'000'000, audit_size = 250'000'000;
  std::chrono::days audit_retention{90};
  // `prometheus.*`: where metrics are served; no port: nowhere. As with `tcp`, the default one that
  // is taken keeps the broker from nothing.
  std::optional<Listener> prometheus = Listener{"prometheus", "", 15692};
  std::optional<Listener> prometheus_tls_listener;
  TlsConfig prometheus_tls;
  std::string metrics_path = "/metrics";
  bool metrics_need_login = false;
  bool per_object_metrics = false;  // /metrics is /metrics/per-object

  bool operator==(const ManagementConfig&) const = default;
};

// Which messages a queue with x-message-deduplication drops.
enum class QueueDeduplication : std::uint8_t { kRecentlySeen, kStillQueued };

struct Config {
  std::vector<std::string> files;  // that it was read from, in their order

  // Listeners
  std::vector<Listener> tcp_listeners = {{"default", "", 5672}};
  std::vector<Listener> tls_listeners;
  TlsConfig tls;
  TcpListenConfig tcp_listen;
  bool proxy_protocol = false;
  ProtocolListeners mqtt_listeners, stomp_listeners, stream_listeners;
  WebSocketListeners web_mqtt, web_stomp;
  std::vector<Network> proxy_trusted_sources = {
      {{127, 0, 0, 0}, 8}, {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, 128}};

  // Connections
  std::chrono::milliseconds handshake_timeout{10'000};     // zero: no limit
  std::chrono::milliseconds tls_handshake_timeout{5'000};  // zero: no limit
  std::chrono::seconds heartbeat{60};                      // zero: offered as "none"
  uint32_t frame_max = 131'072;                            // bytes with header and end; 0: no limit
  uint32_t initial_frame_max = 8'192;                      // bytes, until tuned
  uint16_t channel_max = 2'047;                            // 0: no limit
  std::optional<uint64_t> connection_max;                  // unset: no limit
  std::optional<uint64_t> channel_max_per_node;
  ObjectLimits object_limits;
  uint32_t max_message_size = 134'217'728;           // bytes of body; RabbitMQ: 16 MiB
  std::optional<uint32_t> consumer_max_per_channel;  // unset: no limit
  // A new channel begins as if it had received basic.qos with these values.
  uint16_t default_prefetch = 0;
  bool default_prefetch_is_global = false;
  bool trust_publisher_deaths = false;  // x-death headers of clients count

  // Access
  std::vector<std::string> auth_mechanisms = {"PLAIN", "AMQPLAIN"};  // in the order to offer
  CertificateName certificate_name = CertificateName::kDistinguishedName;
  // kAlternativeName: which of those of the type, counted from 0. dns, ip, email, uri, other_name.
  std::string alternative_name_type = "dns";
  unsigned alternative_name_index = 0;
  std::string anonymous_user;  // empty: ANONYMOUS is refused
  // The same for MQTT and STOMP, whose default differs.
  std::string user_without_login = "guest";
  std::string anonymous_password = "guest";
  std::vector<std::string> loopback_users = {"guest"};
  LoginConfig logins;
  PasswordRules passwords;
  DefaultDefinitions defaults;
  VhostDefaults vhost_defaults;
  std::string load_definitions;  // a definitions file, or a directory of them; empty: none
  std::string definitions_url;   // Definitions are also imported from there, unless it is empty.
  TlsConfig definitions_tls{.verify = TlsConfig::Verify::kPeer};

  // Limits and queues
  ResourceLimit memory_high_watermark{std::nullopt, 0.6};
  std::optional<uint64_t> total_memory;  // bytes that shares are taken of; unset: what there is
  ResourceLimit disk_free_limit{50'000'000, std::nullopt};
  bool spreads_leaders = false;                // of queues that name no locator
  std::string default_queue_type = "classic";  // classic, quorum, stream
  std::optional<std::chrono::milliseconds> consumer_timeout{1'800'000};  // unset: no limit

  // A node outside a cluster runs quorum and mirrored queues through a Raft group of one replica.
  bool replicates_queues = false;

  // Node
  std::string node_name;                        // rabbit@<short host name> when not set
  std::string cluster_name;                     // the node's name when not set
  unsigned shards = 0;                          // 0: see default_shards()
  std::uint32_t connection_move_rate = 20'000;  // messages a second; 0: none moves
  std::string data_dir;                         // default_data_dir() when not set
  Durability durability = Durability::kFsync;
  std::map<std::string, Durability, std::less<>> vhost_durability;  // of vhosts with their own
  std::string server_product = "RabbitMQ";
  std::string server_version = "4.3.6";
  // The names in RabbitMQ's file `enabled_plugins`. They open the listeners of other protocols, and
  // some features take a name as the operator's choice of a behaviour.
  std::set<std::string, std::less<>> enabled_plugins;
  std::string plugins_file;  // It need not exist. The path is empty if a variable gives the names.
  std::optional<QueueDeduplication> queue_deduplication;  // See queue_deduplication_of().
  bool has_relaxed_redeclaration = false;                 // Of quorum queues.
  // The folders in which RabbitMQ has left its data; see loader/rabbitmq_data.h.
  std::vector<std::string> rabbitmq_data;
  bool ignores_rabbitmq_data = false;

  // Shovels and events
  // With the keys of a dynamic one, and `src-declarations` and `dest-declarations`: arrays of
  // tables, each with the name of an AMQP `method` and that method's fields.
  std::map<std::string, amqp::Table> static_shovels;
  bool shovels_are_predeclared = false;
  // `amqp_client.ssl_options.*`, for options that an amqps:// URI leaves out.
  TlsConfig client_tls{.verify = TlsConfig::Verify::kPeer};
  std::string client_server_name;  // as server_name_indication of a URI
  bool has_amqp10_events = false;  // `event_exchange.protocol`
  std::optional<std::string> event_exchange_vhost;
  const std::string& event_vhost() const {
    return event_exchange_vhost ? *event_exchange_vhost : defaults.vhost;
  }

  Amqp10Config amqp10;
  MqttConfig mqtt;
  StompConfig stomp;
  StreamConfig stream;

  ClusterConfig cluster;
  PlacementConfig placement;
  std::map<std::string, std::string> cluster_tags;
  ManagementConfig management;

  log::LogConfig log;

  Durability durability_of(std::string_view vhost) const {
    const auto own = vhost_durability.find(vhost);
    return own == vhost_durability.end() ? durability : own->second;
  }
  bool operator==(const Config&) const = default;
};

inline QueueDeduplication queue_deduplication_of(const Config& config) {
  const bool has_plugin = config.enabled_plugins.contains("rabbitmq_message_deduplication");
  return config.queue_deduplication.value_or(has_plugin ? QueueDeduplication::kStillQueued
                                                        : QueueDeduplication::kRecentlySeen);
}

}  // namespace coney
