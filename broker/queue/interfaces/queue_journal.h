#pragma once
// What queues have remembered for them: records of the log, how far each has delivered, chunks in
// segments. Used on the queues' shard. What is said during a turn is handed over at its end, before
// any mail or byte leaves the shard, so that whatever others do because of it stands behind it.

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/config/config.h"
#include "broker/ids.h"
#include "broker/message/message.h"
#include "broker/queue/interfaces/queue_client.h"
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

  // False: nothing is kept on disk, and nothing of what follows but exceeds_window() may be asked.
  virtual bool attached() const = 0;
  // Messages of queues and streams, for metrics.
  struct Traffic {
    std::uint64_t written = 0;  // into the log
    std::uint64_t read = 0;     // back from segments
  };
  Traffic& traffic() { return traffic_; }

  // ---- the log ----
  LogBatch& log() { return batch_; }
  LogEpoch epoch() const { return epoch_; }
  static LogPayload payload(const StoredMessage& stored, const MessageRef& message);
  // The batch that is being built up: another one once it was handed over.
  std::uint64_t turn() const { return turn_; }
  // The publisher is told that it is taken once all records of this turn are that durable, or that
  // it is not when they are lost. REQUIRES: not kNone.
  virtual void confirm_when(Durability durability, const ConfirmMail& confirm) = 0;
  // StoredQueue::logged() is called once all records of this turn are that durable, or lost. To be
  // asked for once a turn. REQUIRES: not kNone.
  virtual void tell_when(Durability durability, QueueId queue) = 0;
  // The same for a function, which is called on the shard's thread. REQUIRES: not kNone.
  virtual void call_when(Durability durability, std::function<void(bool durable)> then) = 0;
  // The transaction that is being logged, 0: none; and that the queue has messages in it:
  // StoredQueue::transaction_ended() is called.
  TxId open_transaction() const { return open_part_; }
  virtual void joins_transaction(TxId id, QueueId queue) = 0;
  // Something was done in it that is logged at the end of the turn: who commits has to wait.
  void part_follows() { part_follows_ = true; }

  // ---- how far queues have delivered ----
  virtual StorageResult<DeliverySlot> delivery_slot(StoredQueueId queue) = 0;
  virtual void release_delivery_slot(StoredQueueId queue) = 0;
  // See DeliveryMarks::set(); written at the end of the turn, before the messages leave.
  void mark(const DeliverySlot& slot, QueuePosition next) { marks_.set(slot, next); }

  // ---- segments ----
  // Bytes of ready messages that one queue may keep in memory; what is more goes to disk.
  std::uint64_t queue_window() const { return queue_window_; }
  // A few large messages may take more than the window, when memory is not short.
  // The lanes of a queue share its window.
  bool exceeds_window(const MessageLane& lane, std::size_t lanes) const {
    const std::uint64_t window = queue_window_ / lanes;
    return lane.resident_bytes() > window &&
           (lane.resident_count() > kFewMessages || lane.resident_bytes() > kLargeWindows * window);
  }
  // Answered by StoredQueue::chunk_written() and chunk_read().
  virtual void write(const LaneId& lane, ChunkNumber number,
                     std::shared_ptr<const Chunk> chunk) = 0;
  virtual void read(const LaneId& lane, ChunkNumber number, const ChunkRef& place) = 0;
  // For who only looks: `then` is called on the shard's thread, and never once the shard has ended.
  using ChunkThen = std::function<void(StorageResult<std::shared_ptr<const Chunk>>)>;
  virtual void read_once(const ChunkRef& place, ChunkThen then) = 0;
  // A queue is about to move chunks out of this file by itself. DiskTenant::left() follows when the
  // copies are synced. False: another move out of the file is under way, and has to end first.
  virtual bool begin_move(const std::shared_ptr<SegmentFile>& file) = 0;
  // StoredQueue::retry_disk() is called for all queues with the next tick.
  void retry_soon() { retry_chunks_ = true; }
  // The disk takes less than it is given: who can wait should.
  virtual bool congested() const = 0;

 protected:
  static constexpr std::uint64_t kFewMessages = 4096;
  static constexpr std::uint64_t kLargeWindows = 24;

  Traffic traffic_;
  LogBatch batch_;
  LogEpoch epoch_{};
  TxId open_part_{};
  bool part_follows_ = false;
  std::uint64_t turn_ = 1;
  DeliveryMarks marks_;
  std::uint64_t queue_window_ = UINT64_MAX;
  bool retry_chunks_ = false;
};

}  // namespace coney
