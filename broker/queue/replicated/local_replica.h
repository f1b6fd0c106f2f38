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
  // `in_use` is the queue that was unreplicated on this node until now. Without it, a new queue is
  // created if `place` names this node.
  LocalReplica(Queue& proxy, QueueSettingsPtr settings, ReplicaPlacement place,
               MakeReplicaQueue make, ReplicaQueue in_use);

  // Null if this node has no replica.
  Queue* queue() const { return current_.queue.get(); }
  // Also null until bootstrap() or restore().
  Replica* replica() const { return is_ready_ ? current_.replica : nullptr; }
  bool is_ready() const { return is_ready_; }
  // Whether the queue's list of nodes names this node.
  bool is_wanted() const;
  const std::vector<MemberId>& nodes() const { return nodes_; }
  // Returns nullopt while the replica starts, leads, writes or leaves.
  std::optional<ReplicaReport> report() const;
  const QueueSettings& settings() const { return *settings_; }

  void bootstrap();
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group);
  void change_settings(QueueSettingsPtr settings);
  // An unwanted replica stays until its group has committed its removal, because the other replicas
  // may have no majority without it.
  void change_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count);
  // Discards the replica and its messages. If this node is still wanted, an empty replica follows.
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
  void make(std::uint64_t bootstrap_count);
  void join_if_wanted();

  Queue& proxy_;
  GroupLinks& links_;
  QueueSettingsPtr settings_;
  std::vector<MemberId> nodes_;
  const MakeReplicaQueue make_;
  ReplicaQueue current_;
  // A discarded replica, until the log has its resignation. It must not outlive that, because it
  // would go on evicting, and its successor would take those chunks for its own.
  ReplicaQueue former_;
  bool must_resign_again_ = false;        // The log has failed to store the resignation.
  std::optional<std::uint64_t> left_at_;  // Milliseconds of QueueHost::uptime().
  std::size_t until_resigned_ = 0;        // former_ is retired after this many answers of the log.
  bool is_ready_;
};

}  // namespace coney
