#pragma once
// A running node, as the main thread and the management see it. NodeParts starts and stops its
// parts, and run() watches them in between. Used by the main thread, unless noted otherwise.

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/storage/storage_options.h"
#include "broker/server/alarms.h"
#include "broker/server/resource_probe.h"
#include "broker/server/resource_status.h"
#include "broker/server/signals.h"
#include "broker/server/watchdog.h"

namespace coney {

class Bridges;
class Cluster;
class LiveSettings;
class NodeParts;
class NodeStorage;
class ServerExtension;
class StatsReceiver;
class TlsCredentials;
class Topology;
struct ClusterWait;
struct Config;
struct Endpoint;
struct LiveValues;
struct ServerContext;

class Server {
 public:
  // `config` is complete and checked (config_loader.h); the log is started.
  explicit Server(Config config, ResourceProbe probe = system_resources(),
                  const StorageOptions& storage = {});
  ~Server();  // stops what runs

  // Starts it last and stops it first. REQUIRES: before start().
  void extend(std::unique_ptr<ServerExtension> extension);
  // Has the shards tell what they count. REQUIRES: not started; `receiver` lives until stop().
  void tell_stats_to(StatsReceiver& receiver);
  // start() calls `listener` about once a second while it waits for other nodes. The node has
  // locked its data directory by then. REQUIRES: before start().
  void tell_waits_to(std::function<void(const ClusterWait&)> listener);

  // Error: a sentence that says which step failed and why; everything is undone then.
  std::optional<std::string> start();
  // Tells the service manager, then waits: SIGTERM and SIGINT end it, SIGHUP opens the log anew.
  // Certificates are read again when their files change; the alarms go on and off. Everything has
  // stopped when it returns: for good, because of pause(), or because the node has to join its
  // cluster anew, which a new Server does. REQUIRES: start() went well, and block_signals() was
  // called.
  enum class End : std::uint8_t { kStopped, kPaused, kStartAgain };
  End run();
  // Any thread. Ends run() within a quarter of a second, and makes a start() that waits for other
  // nodes fail; the process is to go on without a server.
  void pause() { paused_.store(true, std::memory_order_relaxed); }
  bool is_paused() const { return paused_.load(std::memory_order_relaxed); }
  // Closes every connection and writes what is to be kept. Takes less than a second.
  void stop();

  // Compares memory and disk with their limits, and blocks publishers or lets them go on. What
  // start() does at its end and run() four times a second. Any thread. REQUIRES: started and not
  // stopped.
  void check_alarms();

  // ---- what an operator changes on a running node; any thread, in effect on return ----
  // REQUIRES: started and not stopped.
  const LiveSettings& live_settings() const;
  void change_settings(const LiveValues& values);
  // Raises an alarm whatever is measured, until it is taken back.
  void hold_alarm(AlarmedResource resource, bool on);

  // Null before start() and after stop().
  const NodeStorage* storage() const;
  // The listeners' addresses with their real ports, for AMQP, MQTT, STOMP, Web MQTT, Web STOMP and
  // the stream protocol in this order, and for each TCP before TLS. ServerContext::listeners says
  // which is which.
  const std::vector<Endpoint>& endpoints() const;
  // Where commands of those go who manage the broker; submit() from any thread.
  // REQUIRES: started and not stopped.
  Topology& topology();
  Bridges& bridges();
  const ServerContext& context() const;
  const Alarms& alarms() const;
  // Any thread. With 320 CONNECTION_FORCED; nothing when it is gone already.
  // REQUIRES: started and not stopped.
  void close_connection(ConnectionId id, std::string reason);
  // Any thread. See NodeListener. REQUIRES: started and not stopped, in a cluster.
  void tell_node(NodeNumber node, const std::string& message);
  // Any thread. Null unless the links between nodes use certificates.
  const TlsCredentials* link_certificates() const;
  // Maintenance: closes what listens for clients, and their connections with 320 CONNECTION_FORCED.
  // Any thread but a shard's, one at a time, as below. REQUIRES: started and not stopped.
  void turn_clients_away(const std::string& reason);
  // Error: a sentence; clients stay away.
  std::optional<std::string> let_clients_in();
  bool lets_clients_in() const;
  // Any thread.
  ResourceStatus resources() const;
  // Any thread. run() has seen a shard make no progress for five seconds.
  bool is_stalled() const { return is_stalled_.load(std::memory_order_relaxed); }

 private:
  void serve();
  int await_next_check();
  void watch_cluster(Cluster& cluster, unsigned checks);
  void watch_shards();

  std::atomic<bool> paused_{false};
  bool starts_again_ = false;  // The running node has found that it must rejoin its cluster.
  Watchdog watchdog_;
  std::chrono::steady_clock::time_point watched_at_{};
  std::atomic<bool> is_stalled_{false};
  const std::unique_ptr<NodeParts> parts_;
};

}  // namespace coney
