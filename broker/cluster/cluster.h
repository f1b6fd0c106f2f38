#pragma once
// This node as one of several: its identity, the links to the others, and what comes over them.
// Made before the shards, which are told of it; start() when they and the topology are there.

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/cluster/join_messages.h"
#include "broker/cluster/joining.h"
#include "broker/cluster/mesh.h"
#include "broker/cluster/metadata_log.h"
#include "broker/cluster/node_listener.h"
#include "broker/config/config.h"
#include "broker/connection/connection_limits.h"
#include "broker/shard/peer_links.h"
#include "persistence/data_directory.h"

namespace coney {

class Shard;
class Topology;
struct ClusterContext;
struct PeerLinkMail;

class Cluster final : public PeerLinks, public MeshEvents, public MetadataLinks {
 public:
  // Error: a sentence. Finds the cluster when it is in none yet, which may take a while; `stopping`
  // ends that. REQUIRES: the configuration has a cluster.
  static std::optional<std::string> open(const Config& config, const DataDirectoryPaths& data,
                                         const std::function<bool()>& stopping,
                                         std::unique_ptr<Cluster>& cluster);
  ~Cluster() override;

  NodeNumber self() const { return node_of(store_->identity().member); }
  MemberId member() const { return store_->identity().member; }
  // See MemberStore.
  const std::vector<MemberId>& lost() const { return store_->lost(); }
  std::uint64_t run() const { return store_->identity().run; }
  // Since which log file it is this member.
  LogFileNumber since() const { return store_->identity().since; }
  // Its disk is older than its promises, so it has to resign(). Any thread, after start().
  bool must_rejoin() const { return metadata_->must_rejoin(); }
  // The node is another member from this log file on, and is to be opened again. False: no other
  // node is there, so nothing was promised. Before start(), or after stop().
  StorageResult<bool> resign(LogFileNumber since);
  // Another one with each start, for a thousand of them.
  std::uint32_t first_generation() const {
    return static_cast<std::uint32_t>(store_->identity().run) << 22;
  }

  // Before start(). It outlives the links.
  void listen(NodeListener& listener) { listener_ = &listener; }
  // To the listener there; lost when there is no link. Any thread.
  void tell_listener(NodeNumber to, const std::string& message);

  // The topology's changes go through the cluster from here on: it is to be started next. Both
  // outlive the links.
  std::optional<std::string> start(Topology& topology, const std::vector<Shard*>& shards);
  void stop();
  // What `limits` count holds for the connections of all nodes from here on. Before start().
  void share(ConnectionLimits& limits) { limits_ = &limits; }
  // Now and then: tells the others of this node's connections.
  void tell_counts();
  // Of this node; empty: it is over. Others hold their publishers back. Any thread.
  void tell_alarm(const std::string& reason);
  // For who waits for the others in vain. Takes half a second.
  Standing ask_standing();

  // PeerLinks
  void send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) override;
  void overtake(NodeNumber to, std::uint64_t losses, Parcel batch) override;
  bool is_connected(NodeNumber node) const override {
    return connected_[static_cast<std::size_t>(node)].load(std::memory_order_relaxed);
  }
  bool has_current_definitions() const override { return metadata_->is_current(); }

  // MeshEvents
  void connected(NodeNumber node, const LinkGreeting& peer) override;
  void disconnected(NodeNumber node) override;
  void ended(NodeNumber node) override;
  void received(NodeNumber node, Lane lane, Payload message) override;
  void asked(std::string question, std::function<void(std::string)> answer) override;

  // MetadataLinks
  void send_metadata(NodeNumber to, std::string message) override;
  void set_nodes(std::vector<NodeRecord> nodes) override;

 private:
  Cluster(const Config& config, LinkPlace place, std::unique_ptr<MemberStore> store);
  void tell_shards(const PeerLinkMail& link);
  void hand_to_shard(NodeNumber from, Payload batch);
  void tell_all(const std::string& message);  // REQUIRES: mutex_ is held
  template <typename Told>
  void tell_shards(const Told& mail);
  JoinAnswer verify(const JoinRequest& request);
  void let_in(const JoinRequest& request, std::function<void(std::string)> answer);
  void let_go(const JoinRequest& request, std::function<void(std::string)> answer);

  const Config config_;
  const LinkPlace place_;
  const std::unique_ptr<MemberStore> store_;        // of the topology thread once it runs
  std::array<std::atomic<bool>, 256> connected_{};  // by number
  std::vector<Shard*> shards_;
  Topology* topology_ = nullptr;
  ConnectionLimits* limits_ = nullptr;
  std::unique_ptr<Mesh> mesh_;
  NodeListener* listener_ = nullptr;
  std::unique_ptr<MetadataLog> metadata_;

  std::mutex mutex_;
  std::vector<NodeRecord> nodes_;  // guarded by mutex_
  std::string alarm_;              // guarded by mutex_
  std::string counts_;             // of connections, as told; guarded by mutex_
};

}  // namespace coney
