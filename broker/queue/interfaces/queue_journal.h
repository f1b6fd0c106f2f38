#pragma once
// The persistent storage of queues: log records, delivery marks, and chunks in segments. Used on
// the queues' shard. The writes of a turn are handed over at its end, before any mail or byte
// leaves the shard, so they precede everything that others do as a consequence.

#include <cstdint>
#include <functional>
#include <memory>
#include <set>

#include "broker/base/ids.h"
#include "broker/config/config.h"
#include "broker/model/message/message.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/queue/interfaces/shard_cache.h"
#include "broker/queue/paging/queue_pages.h"
#include "persistence/deliveries/delivery_map.h"
#include "persistence/log/log_batch.h"

namespace coney {

class StoredMessage;

class QueueJournal {
 public:
  QueueJournal() = default;
  virtual ~QueueJournal() = default;
  QueueJournal(const QueueJournal&) = delete;
  QueueJournal& operator=(const QueueJournal&) = delete;

  // False if nothing is kept on disk. Of the methods below, only exceeds_window() is allowed then.
  virtual bool attached() const = 0;
  // Counts the messages of queues and streams, for metrics.
  struct Traffic {
    std::uint64_t written = 0;  // into the log
    std::uint64_t read = 0;     // back from segments
  };
  Traffic& traffic() { return traffic_; }

  // ---- the log ----
  LogBatch& log() { return batch_; }
  LogEpoch epoch() const { return epoch_; }
  static LogPayload payload(const StoredMessage& stored, const MessageRef& message);
  // The number of the current log batch, which changes whenever a batch is handed over.
  std::uint64_t turn() const { return turn_; }
  // Sends the publisher an ack once all records of this turn have this durability, or a nack if
  // they are lost. REQUIRES: not kNone.
  virtual void confirm_when(Durability durability, const ConfirmMail& confirm) = 0;
  // Calls StoredQueue::logged() once all records of this turn have this durability, or are lost. A
  // queue may request this once per turn. REQUIRES: not kNone.
  virtual void tell_when(Durability durability, QueueId queue) = 0;
  // Like tell_when(), but calls `then` on the shard's thread. REQUIRES: not kNone.
  virtual void call_when(Durability durability, std::function<void(bool durable)> then) = 0;
  // The log works again after a failure, and the changes that it has missed are not stored yet.
  virtual bool has_gap() const { return false; }
  // The transaction that is being logged, or 0. A queue that has messages in the transaction joins
  // it, and StoredQueue::transaction_ended() is called later.
  TxId open_transaction() const { return open_part_; }
  virtual void joins_transaction(TxId id, QueueId queue) = 0;
  // A part of the open transaction is logged only at the end of the turn, so the commit must wait.
  void part_follows() { part_follows_ = true; }

  // Precedes each run or tracking that a stream stores. Releases up to 0.3.0 would take these for
  // damage, so they must refuse the data directory from then on.
  virtual void use_stream_formats() {}

  // A replica has discarded all its messages, and may get others with their positions. The chunks
  // that it has written so far are hidden from later starts before the log gets this turn.
  virtual void forget_earlier_chunks(StoredQueueId queue) = 0;
  // That has failed, and is tried again. Meanwhile the replica must take no messages.
  bool has_stale_chunks(StoredQueueId queue) const { return with_stale_chunks_.contains(queue); }

  // ---- how far queues have delivered ----
  virtual StorageResult<DeliverySlot> delivery_slot(StoredQueueId queue) = 0;
  virtual void release_delivery_slot(StoredQueueId queue) = 0;
  // See DeliveryMarks::set(). The mark is written at the end of the turn, before the messages
  // leave.
  void mark(const DeliverySlot& slot, QueuePosition next) { marks_.set(slot, next); }

  // ---- memory ----
  ShardCache& cache() { return cache_; }
  // The disk takes more chunks of evicted messages.
  virtual bool takes_evictions() const { return !congested(); }
  // A smaller chunk would cost nearly as much memory as it frees.
  std::uint64_t least_eviction() const {
    return std::min<std::uint64_t>(2048, queue_window_ / 256);
  }

  // ---- segments ----
  // The bytes of ready messages that one queue may keep in memory. The excess is paged out.
  std::uint64_t queue_window() const { return queue_window_; }
  // A few large messages may take more than the window, when memory is not short.
  // The lanes of a queue share its window.
  bool exceeds_window(const MessageLane& lane, std::size_t lanes) const {
    const std::uint64_t window = queue_window_ / lanes;
    if (lane.parked_memory() > window) return true;
    return lane.resident_bytes() > window &&
           (lane.resident_count() > kFewMessages || lane.resident_bytes() > kLargeWindows * window);
  }
  // Answered by StoredQueue::chunk_written() and chunk_read().
  virtual void write(const LaneId& lane, ChunkNumber number,
                     std::shared_ptr<const Chunk> chunk) = 0;
  virtual void read(const LaneId& lane, ChunkNumber number, const ChunkRef& place) = 0;
  // The queue gets no answers to its write() and read() so far.
  virtual void abandon_requests(QueueId /*queue*/) {}
  // Reads a chunk without paging it in. `then` is called on the shard's thread, and never after the
  // shard has ended.
  using ChunkThen = std::function<void(StorageResult<std::shared_ptr<const Chunk>>)>;
  virtual void read_once(const ChunkRef& place, ChunkThen then) = 0;
  // Announces that a queue moves chunks out of this file on its own initiative. DiskTenant::left()
  // follows when the copies are synced. Returns false if another move out of the file has to end
  // first.
  virtual bool begin_move(const std::shared_ptr<SegmentFile>& file) = 0;
  // Has the next tick call StoredQueue::retry_disk() for all queues.
  void retry_soon() { retry_chunks_ = true; }
  // The disk cannot keep up, so writers that can wait should do so.
  virtual bool congested() const = 0;
  // Counts a message for one of this turn's Raft entries, or returns false if the disk has no room.
  // An entry that cannot be written would hold up its queue, and even a purge. The disk alarm comes
  // in time for small turns, but not for a large message, transaction or fanout.
  bool admits_to_entry(std::uint64_t bytes) {
    if (bytes > entry_room_) {
      if (!claim_room(bytes + kUnclaimedRoom)) return false;
      entry_room_ += bytes + kUnclaimedRoom;
    }
    entry_room_ -= bytes;
    return true;
  }

  // A refusal would lose a dead letter.
  bool admits_to_entry(const Message& message) {
    return admits_to_entry(message.size()) || message.has_died();
  }

 protected:
  static constexpr std::uint64_t kUnclaimedRoom = std::uint64_t{1} << 20;
  virtual bool claim_room(std::uint64_t /*bytes*/) { return true; }

  static constexpr std::uint64_t kFewMessages = 4096;
  static constexpr std::uint64_t kLargeWindows = 24;

  std::uint64_t entry_room_ = kUnclaimedRoom;
  Traffic traffic_;
  ShardCache cache_;
  LogBatch batch_;
  LogEpoch epoch_{};
  TxId open_part_{};
  bool part_follows_ = false;
  std::uint64_t turn_ = 1;
  DeliveryMarks marks_;
  std::uint64_t queue_window_ = UINT64_MAX;
  bool retry_chunks_ = false;
  std::set<StoredQueueId> with_stale_chunks_;
};

}  // namespace coney
