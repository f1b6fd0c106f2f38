#pragma once
// The parts of a node, and the list of named steps that starts them. stop() undoes the steps in
// reverse order. Used by the main thread. Other threads may use the accessors between start() and
// stop(), when the set of parts does not change.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client/connection_limits.h"
#include "broker/config/live_settings.h"
#include "broker/queue/storage/storage_options.h"
#include "broker/server/client_listeners.h"
#include "broker/server/membership.h"
#include "broker/server/resource_monitor.h"
#include "broker/server/server_extension.h"
#include "broker/shard/server_context.h"
#include "persistence/directory/data_directory.h"
#include "persistence/stored_ids.h"

namespace coney {

class Bridges;
class MqttService;
class TopologyMailer;

class NodeParts {
 public:
  using Failure = std::optional<std::string>;

  // A start that waits for other nodes fails when `is_paused` becomes true.
  NodeParts(Config config, ResourceProbe probe, StorageOptions storage,
            const std::atomic<bool>& is_paused);
  ~NodeParts();

  // See the methods of Server that have these names. The extensions get `server`.
  void extend(std::unique_ptr<ServerExtension> extension);
  void tell_stats_to(StatsReceiver& receiver) { context_.stats = &receiver; }
  Failure start(Server& server);
  void stop();

  const ServerContext& context() const { return context_; }
  const LiveSettings& live_settings() const { return live_; }
  const StorageOptions& storage_options() const { return storage_options_; }
  ClientListeners& listeners() { return listeners_; }
  ResourceMonitor& resources() { return resources_; }
  Membership& membership() { return membership_; }
  // Both are null before start() and after stop(). A node on its own has no cluster.
  Cluster* cluster() { return cluster_.get(); }
  NodeStorage* storage() { return storage_.get(); }
  // REQUIRES: started and not stopped.
  Bridges& bridges() { return *bridges_; }

 private:
  struct Step {
    std::string_view name;
    std::function<Failure()> start;
    std::function<void()> stop;
  };

  std::vector<Step> steps(Server& server);
  std::vector<Step> own_steps();
  Failure open_data_directory();
  Failure open_cluster();
  Failure join_cluster();
  Failure make_shards();
  Failure open_logins();
  Failure load_topology();
  Failure open_storage();
  Failure complete_topology();
  Failure watch_resources();
  void tell_stream_addresses();
  void start_shards();
  void stop_shards();

  const std::atomic<bool>& is_paused_;
  ServerContext context_;
  ConnectionLimits limits_;
  LiveSettings live_;
  std::unique_ptr<Logins> logins_;
  std::optional<DataDirectory> data_directory_;
  std::unique_ptr<Cluster> cluster_;   // null: the node is on its own
  std::unique_ptr<MqttService> mqtt_;  // It outlives the shards, whose connections use it.
  std::vector<std::unique_ptr<Shard>> shards_;
  std::vector<std::unique_ptr<ServerExtension>> extensions_;
  std::unique_ptr<Bridges> bridges_;
  std::unique_ptr<TopologyMailer> mailer_;
  std::unique_ptr<Topology> topology_;
  StoredQueueId next_queue_id_{};  // no queue has had this id before this start
  const StorageOptions storage_options_;
  std::unique_ptr<NodeStorage> storage_;
  ClientListeners listeners_{context_, [this] { tell_stream_addresses(); }};
  ResourceMonitor resources_;
  Membership membership_{is_paused_};
  std::vector<Step> started_;  // to be undone
};

}  // namespace coney
