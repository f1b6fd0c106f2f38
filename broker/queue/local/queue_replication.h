#pragma once
// The operations that a replicated MessageQueue needs from its Raft group. The implementation is
// replicated/message_replica.h. Used on the queue's shard.

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/queue/interfaces/queue.h"
#include "broker/replication/queue_group.h"

namespace coney {

class QueueReplication {
 public:
  // The publishes that this replica has accepted as the leader.
  struct Progress {
    std::uint64_t committed = 0;
    std::uint64_t uncommitted = 0;
    std::uint64_t uncommitted_bytes = 0;
  };

  virtual ~QueueReplication() = default;

  // The queue logs its decisions here in place of the node's log.
  virtual QueueGroup& group() = 0;
  // The entry that is being applied was logged in this epoch, or in a later one.
  virtual LogEpoch epoch() const = 0;
  // The queue has changed, and may have logged decisions that have to go into an entry.
  virtual void changed() = 0;
  // Whether every replica of a classic queue knows the lane of dead letters. Up to 0.3.0, a replica
  // takes that lane for a priority.
  virtual bool all_keep_dead_letters() const { return false; }
  // Whether every replica knows AnnotateOperation.
  virtual bool all_keep_annotations() const = 0;
  // See Replica::repair().
  virtual void repair(QueueLevel level, PositionRange positions, const StorageError& error,
                      QueueJournal::ChunkThen then) = 0;
  // See Replica::stop_at().
  virtual void stop_at(QueuePosition position, std::string_view stored) = 0;

  // ---- clients ----
  // Logs a message that the leader's queue has made itself. Clients publish through their proxies.
  virtual void append(MessageRef message, MessageFacts facts) = 0;
  virtual Progress progress() const = 0;
  // Sends a delivery to the consumer's proxy.
  virtual void deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                       QueuePosition position, const MessageFacts& facts,
                       const MessageRef& message) = 0;
  // Sends a notice to the consumer's proxy, behind its deliveries.
  virtual void notify(const ConsumerKey& key, const LinkNotice& notice) = 0;
  // The key by which a proxy's consumer is known to its channel.
  virtual ConsumerKey client_of(const ConsumerKey& consumer) const = 0;
  // Whether an earlier leader may have delivered this message.
  virtual bool was_seen(QueuePosition position) const = 0;
  // Whether a basic.get has to wait until the delivery horizon has moved.
  virtual bool get_awaits_horizon() = 0;
  // Answers once all that the queue has decided so far is committed. REQUIRES: group().leads()
  virtual void answer_when_committed(QueueCaller caller, QueueAnswer answer) = 0;
  // Logs that the queue is to be deleted. QueueClosing::committed() follows, unless this
  // replica loses the lead first. REQUIRES: group().leads()
  virtual void close() = 0;
  virtual GroupStatus status() const = 0;
  virtual bool hand_over(NodeNumber to) = 0;

  // ---- the events of Queue and StoredQueue ----
  virtual void bootstrap() = 0;
  virtual void restart(std::optional<GroupStart> found) = 0;
  virtual void on_time() = 0;
  virtual bool is_quiescent() const = 0;
  virtual void end_turn() = 0;
  virtual void logged(bool durable) = 0;
  virtual void retry_disk() = 0;
  virtual DiskTenant& tenant() = 0;
  virtual void retire() = 0;
};

}  // namespace coney
