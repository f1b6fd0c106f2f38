#pragma once
// A replicated queue on a node outside a cluster, for the key cluster.replicated_queues. It works
// like a queue with one replica in a cluster, but its statistics are those of an unreplicated
// queue. Used on the queue's shard.

#include "broker/queue/replicated/queue_proxy.h"

namespace coney {

// The links of a node that has no other nodes.
class LoneLinks final : public GroupLinks {
 public:
  LoneLinks();

  ReplicaPlacement placement() { return {this, {kMember}, 1}; }

  ProxyId self() const override { return {node_of(kMember), incarnation_}; }
  MemberId member() const override { return kMember; }
  const std::set<NodeNumber>& nodes() const override { return nodes_; }
  MemberId member_of(NodeNumber node) const override {
    return node == node_of(kMember) ? kMember : MemberId{};
  }
  RaftTerm fresh_term() const override { return 1; }
  void send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) override;

 private:
  // The Raft logs in existing data directories name this member.
  static constexpr MemberId kMember{1};

  const std::set<NodeNumber> nodes_{node_of(kMember)};
  const std::uint64_t incarnation_;
};

// A base class, because the links have to be constructed before the proxy and to outlive it.
struct LoneLinksOwner {
  LoneLinks lone_links;
};

class LoneProxy final : private LoneLinksOwner, public QueueProxy {
 public:
  LoneProxy(QueueHost& host, QueueJournal& journal, QueueId id,
            std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
            StoredQueueId stored_id, MakeReplicaQueue make);

  void compact() override;
  QueueUpdate report() override;
};

}  // namespace coney
