#pragma once
// Fetches the leader's messages part by part, while a replica installs a snapshot. Used on the
// queue's shard.

#include <optional>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/copied_queue.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/queue/replicated/replica_log.h"
#include "broker/replication/raft_group.h"

namespace coney {

class CopyReceiver {
 public:
  CopyReceiver(Queue& queue, CopiedQueue& copied, GroupLinks& links, ReplicaLog& log)
      : queue_(queue), copied_(copied), links_(links), log_(log) {}

  // Begins to copy the snapshot that Raft has to install, in place of any earlier copy.
  void begin(RaftGroup& raft);
  void cancel() { copy_.reset(); }
  bool is_active() const { return copy_.has_value(); }
  bool has_declined() const { return copy_ && has_declined_; }
  // The uptime at which ask() is due, or UINT64_MAX without a copy.
  Milliseconds next_time() const { return copy_ ? ask_again_at_ : UINT64_MAX; }
  // Requests the next part, or abandons the copy after decline(). REQUIRES: is_active()
  void ask(RaftGroup& raft);

  // An expected part is either declined, or given to store() and then to advance().
  bool expects(const CopyPart& part) const { return copy_ && part.copy == copy_->copy; }
  void decline();
  void store(const CopyPart& part);
  void advance(const CopyPart& part, RaftGroup& raft);

 private:
  Queue& queue_;
  CopiedQueue& copied_;
  GroupLinks& links_;
  ReplicaLog& log_;
  // During a copy: the outstanding request, and the time at which it is repeated.
  std::optional<CopyRequest> copy_;
  Milliseconds ask_again_at_ = 0;
  bool has_declined_ = false;
};

}  // namespace coney
