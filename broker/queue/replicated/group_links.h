#pragma once
// Connects the proxies and replicas of this node with those of other nodes. Used on the shard's
// thread.

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/base/node_versions.h"
#include "broker/model/stats/replica_state.h"
#include "broker/queue/replicated/replication_memory.h"
#include "broker/replication/group_message.h"
#include "persistence/stored_ids.h"

namespace coney {

class GroupLinks {
 public:
  virtual ~GroupLinks() = default;

  virtual ProxyId self() const = 0;  // Identifies this incarnation of the node.
  virtual MemberId member() const = 0;
  // A term above all terms that a lost disk of this node has known. It follows the clock, so a
  // wrong clock can make it too low.
  virtual RaftTerm fresh_term() const = 0;
  // This node and the nodes that it has links to.
  virtual const std::set<NodeNumber>& nodes() const = 0;
  // The node's current Raft member id, which changes when the node loses its disk. Returns 0 if the
  // node was removed from the cluster.
  virtual MemberId member_of(NodeNumber node) const = 0;
  // The member ids of all nodes of the cluster. The list is empty if it may be outdated, or if a
  // node has no link or runs 0.2.0.
  virtual std::vector<MemberId> whole_cluster() const { return {}; }
  // Lost members date from before this node was forced to continue without the other nodes
  // (MemberStore::lost).
  virtual bool has_lost() const { return false; }
  virtual bool is_lost(MemberId /*member*/) const { return false; }
  // Whether the node is in maintenance, so that its replicas transfer their leadership.
  virtual bool is_drained(NodeNumber /*node*/) const { return false; }
  // The node of a pair that is about to stop and hands over its votes; 0 if there is none.
  virtual NodeNumber stopping_node() const { return {}; }
  // This node has heard from a new leader of the queue, or has lost it if `leader` is 0.
  virtual void note_leader(StoredQueueId /*queue*/, NodeNumber /*leader*/) {}
  virtual const NodeVersions& versions() const { return NodeVersions::without_cluster(); }
  // The number of Raft groups on this shard, and at least 1.
  virtual std::size_t group_count() const { return 1; }
  // Messages are lost if there is no link, and Raft's also if the link is too slow. Those of
  // clients keep their order, and so do Raft's except for RaftMessage::overtakes.
  // REQUIRES: `to` is another node.
  virtual void send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) = 0;

  // The reasons of the alarms that this node and the linked nodes have.
  const std::map<NodeNumber, std::string>& alarms() const { return alarms_; }
  bool has_disk_alarm(NodeNumber node) const {
    const auto alarm = alarms_.find(node);
    return alarm != alarms_.end() && alarm->second.contains("disk");
  }
  // Whether a queue with these replicas can commit without those that have a disk alarm.
  bool has_majority_with_room(std::span<const ReplicaState> replicas) const {
    const auto has_room = [this](const ReplicaState& replica) {
      const NodeNumber node = node_of(replica.id);
      return replica.votes && replica.progress != ReplicaState::Progress::kBehind &&
             nodes().contains(node) && !has_disk_alarm(node);
    };
    return 2 * std::ranges::count_if(replicas, has_room) >
           std::ranges::count_if(replicas, &ReplicaState::votes);
  }
  // A connection is blocked only after it has published to a node with an alarm. Returns false once
  // so many of those first messages have passed that the next ones have to wait on this node.
  bool lets_pass_alarm(std::size_t bytes) {
    constexpr std::size_t kMostPassing = std::size_t{1} << 20;
    return (passed_alarms_ += bytes) <= kMostPassing;
  }
  // See ShardClient::on_alarm_elsewhere().
  virtual void block(ConnectionId /*publisher*/, const std::string& /*reason*/) {}

  ReplicationMemory& memory() { return memory_; }

 protected:
  std::map<NodeNumber, std::string> alarms_;
  std::size_t passed_alarms_ = 0;  // Bytes, since there last was no alarm.

 private:
  ReplicationMemory memory_;
};

}  // namespace coney
