#pragma once
// The operations that a replica needs from its queue for copies and repairs. Used on the queue's
// shard.

#include <functional>
#include <optional>
#include <string_view>

#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/replicated/chunk_repairs.h"
#include "broker/replication/group_message.h"

namespace coney {

// A queue whose messages can be copied to another replica.
class CopiedQueue {
 public:
  virtual ~CopiedQueue() = default;

  // Whether the queue is ready to be copied to other nodes. Is called until it returns true.
  virtual bool prepare_for_replicas() { return true; }
  virtual MessageRemoval removal() const { return MessageRemoval::kByEntries; }
  // Keeps the local messages that are live in the snapshot; the missing messages arrive in parts.
  // An empty snapshot discards all messages.
  virtual void begin_copy(std::string_view snapshot) = 0;
  // The messages are an unfinished copy from before a restart. The next begin_copy() discards them
  // if they have a gap.
  virtual void doubt_messages() = 0;
  // Whether a message at these places of a lane is still in the queue. May take as long as a
  // snapshot.
  virtual bool has_any(QueueLevel level, PositionRange places) = 0;
  // After begin_copy(): the first missing position from `next` on, or in the whole queue.
  virtual QueuePosition lacks_from(std::optional<QueuePosition> next) = 0;
  virtual void copy(const Payload& messages) = 0;
  virtual void end_copy() = 0;
  // On the leader: calls `then` when the messages have been read, and never if the read fails.
  using CopyThen = std::function<void(CopyPart)>;
  virtual void read_copy(const CopyRequest& request, CopyThen then) = 0;
  // On any replica: reads a slice of all committed messages, without repairing any.
  virtual void read_slice(const BrowseCall& call, BrowseThen then) = 0;
};

}  // namespace coney
