#pragma once
// The replica of a queue on this node, which comes and goes as the queue's list of nodes changes.
// Used on the queue's shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/queue/interfaces/stored_queue.h"
#include "broker/queue/replicated/replica_queue.h"

namespace coney {

class LocalReplica final : public StoredQueue {
 public:
  // `in_use`: the queue that this node has had alone. Without one, a queue is made if `place` names
  // this node.
  LocalReplica(Queue& proxy, QueueSettingsPtr settings, QueuePlace place, MakeReplicaQueue make,
               ReplicaQueue in_use);

  // Null if this node has no replica.
  Queue* queue() const { return current_.queue.get(); }
  // Also null until bootstrap() or restore().
  Replica* replica() const { return is_ready_ ? current_.replica : nullptr; }
  bool is_ready() const { return is_ready_; }
  // The queue's list of nodes names this node.
  bool is_wanted() const;
  const QueueSettings& settings() const { return *settings_; }

  void bootstrap();
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group);
  void change_settings(QueueSettingsPtr settings);
  // A replica that is no longer wanted stays until its group has agreed on that, because the others
  // may be no majority without it.
  void change_nodes(std::vector<MemberId> nodes, std::uint64_t founders);
  // Gives up the replica and its messages. If the node is still to have one, an empty one follows.
  void leave();
  void on_time();
  void retire();

  // ---- StoredQueue ----
  void visit_tenants(const std::function<void(DiskTenant&)>& visit) override;
  void transaction_ended(TxId /*id*/) override {}
  void logged(bool durable) override;
  void chunk_written(QueueLevel level, ChunkNumber number, StorageResult<ChunkRef> place) override;
  void chunk_read(QueueLevel level, ChunkNumber number,
                  StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void retry_disk() override;

 private:
  void make(std::uint64_t founders);
  void join_if_wanted();

  Queue& proxy_;
  GroupLinks& links_;
  QueueSettingsPtr settings_;
  std::vector<MemberId> nodes_;
  const MakeReplicaQueue make_;
  ReplicaQueue current_;
  std::unique_ptr<Queue> former_;   // It has left, and the disk may still have answers for it.
  std::uint64_t left_at_ = 0;       // Milliseconds of QueueHost::uptime().
  std::size_t until_resigned_ = 0;  // After so many answers of the log, former_ is retired.
  bool is_ready_;
};

}  // namespace coney
