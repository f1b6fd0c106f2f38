#pragma once
// What a node keeps on disk of its queues: the log, the segments, how far each queue has delivered,
// and what a restart makes of them. Opened before the shards' threads run and closed after them; in
// between any thread may use what it gives out.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/memory_budget.h"
#include "broker/queue/storage/storage_options.h"
#include "broker/queue/storage/storage_space.h"
#include "persistence/deliveries/delivery_map.h"
#include "persistence/directory/data_directory.h"
#include "persistence/log/log.h"
#include "persistence/recovery/recovery.h"
#include "persistence/reserve/disk_reserve.h"
#include "persistence/segments/segment_store.h"

namespace coney {

class ShardStorage;

class NodeStorage final : private CompactionSink {
 public:
  struct KnownQueue {
    StoredQueueId stored_id{};
    QueueId id;
  };

  // Reads the stored data. The log and the inventory stay as they are until start().
  // `next`: no queue has had this id or a higher one, as the definitions say. `member_since`: see
  // KnownQueues. Errors: those of the log and the segments.
  static StorageResult<std::unique_ptr<NodeStorage>> open(const StorageOptions& options,
                                                          const DataDirectoryPaths& directory,
                                                          std::vector<ShardStorage*> shards,
                                                          const std::vector<KnownQueue>& queues,
                                                          StoredQueueId next,
                                                          LogFileNumber member_since = {});
  // Begins a new log file, attaches itself to the shards' storages, and mails each queue its
  // messages. A missing file cannot be put back after this. Call it once.
  StorageResult<void> start(const DataDirectoryPaths& directory);
  // Everything that was handed over is written and synced.
  ~NodeStorage() override;

  Log& log() const { return *log_; }
  SegmentStore& segments() { return *segments_; }
  DeliveryMap& delivery_map() { return *delivery_map_; }
  // The highest that was on disk when it was opened.
  StoredQueueId last_queue() const { return last_queue_; }
  // The node may have forgotten votes or entries that it has promised to its Raft groups.
  bool has_damaged_log() const { return has_damaged_log_; }
  // The first log file of this start.
  LogFileNumber first_file() const { return first_file_; }

  // Any thread.
  StorageSpace space() const;
  // A shard says now and then which of its queues have most in segments.
  void tell_space(ShardId shard, std::vector<QueueSpace> queues);
  // A chunk could not be read.
  void tell_damage(std::uint64_t bytes);

  // Bytes of ready messages that one queue may keep in memory: fewer the more memory is in use.
  std::uint64_t queue_window() const { return queue_window_.load(std::memory_order_relaxed); }
  void memory_used(std::uint64_t used, std::uint64_t limit);
  MemoryBudget& budget() { return budget_; }

  // Restores the reserve, and gives space back if little more than `free_limit` is free. Call it
  // several times a second, from one thread at a time. REQUIRES: started.
  void look_after_disk(std::uint64_t free_limit);
  // The disk has hardly more room than the reserve.
  bool is_disk_full() const { return reserve_.is_needed(); }
  // Whether the log has room for so many more bytes. If so, end_claim() follows their submission.
  bool claim_room(std::uint64_t bytes);
  void end_claim(std::uint64_t bytes) { claimed_bytes_ -= bytes; }
  // As DeliveryMap::slot(), but it uses the reserve on a full disk.
  StorageResult<DeliverySlot> delivery_slot(StoredQueueId queue);

  // See QueueJournal::forget_earlier_chunks(). It blocks if these queues had chunks. Any thread.
  // Logs an error, and then returns false.
  bool forget_earlier_chunks(std::set<StoredQueueId> queues);

  // See QueueJournal::use_stream_formats(). The first call blocks until the version is on disk. If
  // it fails, look_after_disk() tries again. Any thread.
  void use_stream_formats() {
    if (!uses_stream_formats_.load(std::memory_order_acquire)) [[unlikely]]
      raise_format();
  }

  // Publishers should wait, because the disk is full or too much is on its way there.
  bool congested() const;
  // The same without the log.
  bool are_segments_congested() const;
  // So many bytes more (or fewer) of chunks wait in memory for the disk to take them.
  void refused(std::int64_t bytes) { refused_bytes_.fetch_add(bytes, std::memory_order_relaxed); }

  // For the shards' sinks, on the log's thread.
  void log_failed(const StorageError& error);
  void log_recovered();

 private:
  static constexpr std::uint64_t kMostPending = 24 * 1024 * 1024;  // bytes on their way to the disk

  NodeStorage(const StorageOptions& options, const DataDirectoryPaths& directory,
              std::vector<ShardStorage*> shards)
      : options_(options),
        directory_(directory),
        shards_(std::move(shards)),
        reserve_(directory.path(), options.reserve_bytes),
        queue_window_(options.queue_window),
        shard_spaces_(shards_.size()) {}

  std::uint64_t most_pending() const;
  void raise_format();
  void use_delivery_map(Recovery& recovery);
  StorageResult<void> start_writers(const DataDirectoryPaths& directory, const Recovery& recovery);

  // CompactionSink
  void compact(std::shared_ptr<SegmentFile> file, std::vector<StoredChunk> chunks) override;
  void trouble(const StorageError& error) override;

  const StorageOptions options_;
  const DataDirectoryPaths directory_;
  const std::vector<ShardStorage*> shards_;
  DiskReserve reserve_;
  MemoryBudget budget_{shards_.size(), options_.most_cached};
  std::atomic<std::uint64_t> claimed_bytes_{0};
  std::chrono::steady_clock::time_point shrinks_at_{};
  std::unique_ptr<DeliveryMap> delivery_map_;
  bool uses_delivery_map_ = false;  // Its marks are not those of an earlier boot.
  std::unique_ptr<SegmentStore> segments_;
  std::unique_ptr<Log> log_;
  std::atomic<std::uint64_t> queue_window_;
  std::atomic<std::int64_t> refused_bytes_{0};
  StoredQueueId last_queue_{};
  LogFileNumber first_file_{};
  bool has_damaged_log_ = false;
  std::mutex format_mutex_;  // Other shards wait here while the first raises the version.
  std::atomic<bool> uses_stream_formats_{false}, format_has_failed_{false};
  std::unique_ptr<Recovery> recovery_;  // Until start().
  std::vector<KnownQueue> queues_;      // Until start().
  // Not on the way of any message: taken by shards every few seconds, and by who asks.
  mutable std::mutex space_mutex_;
  std::vector<std::vector<QueueSpace>> shard_spaces_;
  DamageCounts damage_;
  bool log_is_failing_ = false;  // the log's thread
};

}  // namespace coney
