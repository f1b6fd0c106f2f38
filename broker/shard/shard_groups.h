#pragma once
// A shard's replicated queues by their stored ids, which other nodes use, and the links to their
// proxies and replicas on those nodes. Used on the shard's thread.

#include <set>
#include <unordered_map>
#include <vector>

#include "broker/base/early_mail.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/shard/peer_mail.h"

namespace coney {

class Queue;
class QueueProxy;
class Shard;

class ShardGroups final : public GroupLinks {
 public:
  explicit ShardGroups(Shard& shard);

  // remove() must be called before the proxy is destroyed. It ignores queues that are not proxies.
  void put(QueueProxy& proxy);
  void remove(const Queue& queue);
  QueueProxy* find(StoredQueueId stored) const;
  // Notes that the queue lives on another shard of this node.
  void put_elsewhere(StoredQueueId stored, ShardId shard);
  void forget_elsewhere(StoredQueueId stored) { elsewhere_.erase(stored); }
  void receive(NodeNumber from, const GroupMail& mail, const Payload& batch);
  void link_changed(NodeNumber node, bool is_linked);
  void nodes_changed();
  void set_alarm(NodeNumber node, const std::string& reason);  // See AlarmMail.
  void set_stopping_node(NodeNumber node);
  bool has_votes_to_hand_over() const;

  // ---- GroupLinks ----
  ProxyId self() const override;
  MemberId member() const override;
  RaftTerm fresh_term() const override;
  const std::set<NodeNumber>& nodes() const override { return nodes_; }
  MemberId member_of(NodeNumber node) const override;
  std::vector<MemberId> whole_cluster() const override;
  bool is_drained(NodeNumber node) const override;
  NodeNumber stopping_node() const override { return stopping_node_; }
  std::size_t group_count() const override { return std::max<std::size_t>(queues_.size(), 1); }
  void note_leader(StoredQueueId queue, NodeNumber leader) override;
  void block(ConnectionId publisher, const std::string& reason) override;
  const NodeVersions& versions() const override;
  bool has_lost() const override;
  bool is_lost(MemberId member) const override;
  void send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) override;

 private:
  static constexpr std::size_t kMostEarly = 4096, kLargestEarly = 8192;

  static void hand_on(QueueProxy& proxy, NodeNumber from, std::string_view bytes,
                      const Payload& batch);

  Shard& shard_;
  const std::uint64_t incarnation_;  // See ProxyId.
  std::set<NodeNumber> nodes_;
  NodeNumber stopping_node_{};
  std::unordered_map<StoredQueueId, QueueProxy*> queues_;
  std::unordered_map<StoredQueueId, ShardId> elsewhere_;
  StoredQueueId last_{};  // The highest id that this shard has known. Newer queues have higher ids.
  // Mail for queues that this node does not know yet, because its definitions may lag behind.
  EarlyMail<StoredQueueId, GroupForwardMail> early_{kMostEarly};
};

}  // namespace coney
