#pragma once
// Decides which entries and parts of a copy a follower leaves out, because its disk has no room or
// it could not decode their messages. Used on the queue's shard.

#include <optional>
#include <string_view>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/replication/raft_group.h"

namespace coney {

class FollowerIntake {
 public:
  FollowerIntake(Queue& queue, const GroupLinks& links) : queue_(queue), links_(links) {}

  // Returns true if the message must not reach Raft.
  bool stays_behind(const RaftMessage& message, const RaftGroup& raft);
  bool declines_part(NodeNumber from, const CopyPart& part);
  // See Replica::spare_disk(). Returns true if this call has turned it off.
  bool spare_disk(bool is_on);
  bool spares_disk() const { return spares_disk_; }

 private:
  bool is_newer(NodeNumber node) const;
  bool refuses_messages(std::string_view operations);

  Queue& queue_;
  const GroupLinks& links_;
  Milliseconds stays_behind_until_ = 0;
  std::optional<QueuePosition> refused_;  // The last message that refuses_messages() has logged.
  bool spares_disk_ = false;
};

// Reports why the `stored` bytes of a message cannot be decoded, and what the replica does now.
void log_undecodable(const QueueRecord& record, QueuePosition position, std::string_view stored,
                     std::string_view outcome);

}  // namespace coney
