#pragma once
// This node's part in a cluster: its identity, its links to the other nodes, and the dispatch of
// their messages. It is created before the shards, which refer to it. Call start() once the shards
// and the topology exist.

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/client/connection_limits.h"
#include "broker/cluster/cluster_version.h"
#include "broker/cluster/join_messages.h"
#include "broker/cluster/joining.h"
#include "broker/cluster/mesh.h"
#include "broker/cluster/metadata_log.h"
#include "broker/cluster/node_listener.h"
#include "broker/cluster/vote_handover.h"
#include "broker/config/config.h"
#include "broker/model/stats/vhost_meters.h"
#include "broker/queue/wire/shared_messages.h"
#include "broker/shard/peer_links.h"
#include "persistence/directory/data_directory.h"

namespace coney {

class Shard;
class StreamAddresses;
class Topology;
struct ClusterContext;
struct PeerBatchMail;
struct PeerLinkMail;

class Cluster final : public PeerLinks, public MeshEvents, public MetadataLinks {
 public:
  // Joins or bootstraps a cluster if the node is in none yet. That may take long, and the
  // observer can stop it. Returns an error text on failure. REQUIRES: the configuration has a
  // cluster.
  static std::optional<std::string> open(const Config& config, const DataDirectoryPaths& data,
                                         const WaitObserver& observer,
                                         std::unique_ptr<Cluster>& cluster);
  ~Cluster() override;

  NodeNumber self() const { return node_of(store_->identity().member); }
  MemberId member() const { return store_->identity().member; }
  // Call it before start().
  bool is_alone() const;
  // See MemberStore.
  const std::vector<MemberId>& lost() const { return store_->lost(); }
  std::uint64_t incarnation() const { return store_->identity().incarnation; }
  // The log file from which on the node has had its current member id.
  LogFileNumber since() const { return store_->identity().since; }
  // The node's disk is older than its Raft promises, so the node has to resign(). Any thread, after
  // start().
  bool must_rejoin() const { return metadata_->must_rejoin(); }
  // Gives the node a new member id from this log file on; the Cluster must then be opened again.
  // Returns false if the node is alone, and so has promised nothing. Call it before start() or
  // after stop().
  StorageResult<bool> resign(LogFileNumber since);
  // See broker/cluster/joining.h. REQUIRES: the cluster has not been started.
  bool await_majority_of_others(const WaitObserver& observer) const;
  // Differs for each of 1,024 consecutive incarnations.
  std::uint32_t first_generation() const {
    return static_cast<std::uint32_t>(store_->identity().incarnation) << 22;
  }

  // Call it before start(). The listener must outlive the links.
  void listen(NodeListener& listener) { listener_ = &listener; }
  // Sends a message to that node's listener. The message is lost if there is no link. Any thread.
  void tell_listener(NodeNumber to, const std::string& message);

  // Routes the topology's changes through the cluster; start the topology next. The topology and
  // the shards must outlive the links.
  std::optional<std::string> start(Topology& topology, const std::vector<Shard*>& shards);
  void stop();
  // Call it before an orderly stop, while everything still runs. Blocks; see vote_handover.h.
  void hand_over_votes();
  // Makes `limits` count the connections of all nodes. Call it before start().
  void share(ConnectionLimits& limits) { limits_ = &limits; }
  // Sends this node's connection counts to the other nodes if they have changed. Call it regularly.
  void tell_counts();
  // The same for what the vhosts store and publish.
  void share(std::shared_ptr<VhostMeters> meters) { meters_ = std::move(meters); }
  void tell_vhost_use();
  // Keeps the other nodes' part of `addresses` current. Call it before start().
  void share(StreamAddresses& addresses);
  // Sends this node's part to the other nodes. Call it after each change; any thread.
  void tell_stream_addresses();
  // Reports this node's alarm to the other nodes, which then block their publishers. An empty
  // reason clears the alarm. Any thread.
  void tell_alarm(const std::string& reason);
  // Asks the other nodes whether this node is still a member, for use when it has waited for them
  // in vain. Takes half a second.
  StandingReport ask_standing();
  // Null if the links use no certificates. Any thread.
  const TlsCredentials* certificates() const { return place_.certificates.get(); }

  // PeerLinks
  void send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) override;
  void overtake(NodeNumber to, std::uint64_t losses, Parcel batch) override;
  bool is_connected(NodeNumber node) const override {
    return connected_[static_cast<std::size_t>(node)].load(std::memory_order_relaxed);
  }
  bool is_gone(NodeNumber node) const override {
    return !is_connected(node) && metadata_->is_gone(node);
  }
  const NodeVersions& versions() const override { return version_; }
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
  Cluster(const Config& config, LinkSettings place, std::unique_ptr<MemberStore> store);
  void tell_shards(const PeerLinkMail& link);
  void take_from_messages(NodeNumber from, Payload batch);
  void hand_to_shard(PeerBatchMail mail);
  void tell_all(const std::string& message);    // REQUIRES: mutex_ is held
  void tell_stream_addresses(NodeNumber node);  // REQUIRES: mutex_ is held
  template <typename Told>
  void tell_shards(const Told& mail);
  JoinAnswer verify(const JoinRequest& request);
  void handle_join(const JoinRequest& request, std::function<void(std::string)> answer);
  void handle_leave(const JoinRequest& request, std::function<void(std::string)> answer);

  const Config config_;
  const LinkSettings place_;
  const std::unique_ptr<MemberStore> store_;        // Owned by the topology thread once that runs.
  std::array<std::atomic<bool>, 256> connected_{};  // Indexed by node number.
  std::vector<Shard*> shards_;
  Topology* topology_ = nullptr;
  ConnectionLimits* limits_ = nullptr;
  StreamAddresses* stream_addresses_ = nullptr;
  ClusterVersion version_{*store_};
  std::array<SharedMessagesReader, 256> shared_messages_;  // By node number, for Lane::kMessages.
  std::unique_ptr<Mesh> mesh_;
  NodeListener* listener_ = nullptr;
  std::unique_ptr<MetadataLog> metadata_;
  std::optional<VoteHandover> handover_;  // From start() on.

  mutable std::mutex mutex_;
  std::vector<NodeRecord> nodes_;  // guarded by mutex_
  std::string alarm_;              // guarded by mutex_
  std::shared_ptr<VhostMeters> meters_;
  std::string counts_;  // The connection counts last sent; guarded by mutex_.
};

}  // namespace coney
