#pragma once
// How the parts of replicated queues reach those on other nodes. Used on the shard's thread.

#include <set>

#include "broker/replication/group_message.h"
#include "persistence/stored_ids.h"

namespace coney {

class GroupLinks {
 public:
  virtual ~GroupLinks() = default;

  virtual ProxyId self() const = 0;  // of this run of the node
  virtual MemberId member() const = 0;
  // That there are links to, and this one.
  virtual const std::set<NodeNumber>& nodes() const = 0;
  // Whoever is the node now: one that has lost its disk is another member. 0: it has been taken out
  // of the cluster.
  virtual MemberId member_of(NodeNumber node) const = 0;
  // A member of a time before this node was made to go on without the others (MemberStore::lost).
  virtual bool has_lost() const { return false; }
  virtual bool is_lost(MemberId /*member*/) const { return false; }
  // In maintenance: its members hand the lead over.
  virtual bool is_drained(NodeNumber /*node*/) const { return false; }
  // This node has heard a leader of the queue for the first time.
  virtual void note_bootstrapped(StoredQueueId /*queue*/) {}
  // On this shard; at least 1.
  virtual std::size_t group_count() const { return 1; }
  // In order, but see RaftMessage::overtakes; lost when there is no link. REQUIRES: another node.
  virtual void send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) = 0;
};

}  // namespace coney
