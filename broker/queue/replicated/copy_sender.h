#pragma once
// Answers the requests of replicas that copy the queue from this leader. Used on the queue's shard.

#include <map>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/copied_queue.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/replication/raft_group.h"

namespace coney {

class CopySender {
 public:
  CopySender(Queue& queue, CopiedQueue& copied, GroupLinks& links)
      : queue_(queue), copied_(copied), links_(links) {}

  // The request stays open until there is memory for its part, and the part has been read.
  void answer(NodeNumber from, const CopyRequest& request);
  void node_linked(NodeNumber node) { answered_copies_.erase(node); }
  void node_lost(NodeNumber node) { open_copies_.erase(node); }

  bool has_open() const { return !open_copies_.empty(); }
  // A chunk has been repaired, so the open requests may succeed.
  void resume_soon();
  // The uptime at which the requests of take_open() are to be tried again, or UINT64_MAX.
  Milliseconds next_time() const { return resume_copies_at_; }
  std::map<NodeNumber, CopyRequest> take_open();

 private:
  Queue& queue_;
  CopiedQueue& copied_;
  GroupLinks& links_;
  // The copy requests that have no answer yet. They are tried again soon after a
  // repair, when the new chunk has probably been written. Otherwise their senders repeat them.
  std::map<NodeNumber, CopyRequest> open_copies_;
  Milliseconds resume_copies_at_ = UINT64_MAX;
  // The last request of each node that was answered over the present link.
  std::map<NodeNumber, CopyRequest> answered_copies_;
};

}  // namespace coney
