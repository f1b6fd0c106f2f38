#pragma once
// Answers at the local door, on a thread of its own, while the node's start waits for other nodes.
// An orchestrator may start those nodes only after this node has answered. Used by the main thread.

#include <mutex>
#include <thread>

#include "broker/cluster/cluster_wait.h"
#include "mgmt-ui/node/local/idle_api.h"

namespace coney {
class Server;
}

namespace coney::management {

class WaitingNode final : private Services {
 public:
  // The references outlive this object.
  WaitingNode(const Config& config, Server& server, LocalDoor& door, ClusterWait wait);
  // REQUIRES: the door has been released, or has another receiver.
  ~WaitingNode() override;

  void update(const ClusterWait& wait);

 private:
  const Config& config() const override { return config_; }
  void submit(TopologyCommand, Then) override {}  // None of the routes submits a command.
  App app() const override { return App::kStarting; }
  std::optional<ClusterWait> cluster_wait() const override;
  void stop_node() override;
  void stop_app() override;

  const Config& config_;
  Server& server_;
  mutable std::mutex mutex_;
  ClusterWait wait_;  // guarded by mutex_
  IdleApi api_{*this};
  std::thread thread_;
};

}  // namespace coney::management
