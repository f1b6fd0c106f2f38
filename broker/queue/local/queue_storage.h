#pragma once
// What a lane of a queue keeps on disk: log records of its persistent messages, when the queue is
// durable, and the messages that do not fit its window in memory. Used on the queue's shard.

#include <vector>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/base/short_fifo.h"
#include "broker/config/config.h"
#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "persistence/log/log_sink.h"

namespace coney {

class OperationWriter;
class QueueReplication;

class QueueStorage final : public DiskTenant, private QueueDisk {
 public:
  // `stored_id` 0: the queue is not durable, it only spills. `replication`: what happens to a
  // replicated queue is said to its group, in place of the log; null: it is none.
  QueueStorage(QueueJournal& journal, MessageLane& lane, LaneId id, StoredQueueId stored_id,
               Durability durability, QueueReplication* replication);

  bool logs() const override { return stored_id_ != StoredQueueId{}; }
  Durability durability() const { return durability_; }

  bool has_open_transactions() const { return !open_transactions_.empty(); }
  // The queue is replicated from here on. REQUIRES: there are no open transactions.
  void join(QueueReplication& replication);
  // After join(), to be repeated until it returns true: a restart then brings back the transient
  // messages that were paged out before.
  bool store_transient_messages();

  // ---- what happens to the queue ----
  // A tracked message was appended to the lane. `body` 0: it is logged here. False: it has left
  // already and needs no log.
  bool published(QueuePosition position, const MessageRef& message, BodyId body);
  // The same before they are appended, of messages without facts. REQUIRES: it is not replicated.
  void will_append(std::span<const MessageRef> messages, BodyId body);
  // As published() in a replicated queue, whose group has the message already.
  void placed(QueuePosition position);
  // The group has committed the removal of these messages.
  void left(const PositionRun& run);
  // All that stand elsewhere have left. `live`: ascending.
  void keep_only(const std::vector<PositionRange>& live);
  // Another replica says that these were given back.
  void returned_elsewhere(const PositionRun& run, DeliveryCounts counts);
  // Its messages come anew, from another replica.
  void clear();
  // What the group's new replicas, and a restart, have to know of the lane.
  void describe(OperationWriter& to);
  // Clients have given these back; those that are still there are logged.
  void returned(QueuePosition first, std::uint64_t count);
  // See announcements.h. The record is that of a return which counts nothing.
  void announce(const PositionRun& run) { say_returned(run, {}); }
  // A transaction with messages of this queue has been committed, or is lost.
  void transaction_ended(TxId id);
  // After every change of the lane: logs what has left, pages in and out. The queue has that many
  // lanes, which share its window.
  // Only a leader measures its chunks, because only a leader applies the limits.
  // Returns true if it has filled hollow messages, after which other lanes may need theirs.
  bool changed(std::size_t lanes, bool leads);
  // Unless `keeps_head` is set, even the next message may leave the memory until wake().
  void evict(bool keeps_head, bool hollows);
  void take_settings(const QueueSettings& settings) { pages_.take_settings(settings); }
  void wake() { pages_.wake(); }
  void compact() { pages_.compact(); }
  void take_departures();
  void restore(RecoveredQueue& recovered);
  // After a restart, the messages before `end` are flagged as redelivered.
  void mark_delivered(QueuePosition end);
  // After a loss of the log, the mark may cover positions of future messages.
  void limit_mark();
  // Logs the removals again that this replica made in an earlier term, and that were not committed.
  void begin_leading();
  // Takes back the uncommitted removals that it can. MessageLane::start_over() has to follow.
  void stop_leading();
  void deleted();

  // Of messages that were to be removed from the lane: those that are on disk alone. Says how many.
  std::uint64_t remove(const std::vector<ReadyMessage>& messages);

  bool read_up_to(QueuePosition position) { return pages_.read_up_to(position); }
  void stop_reading_up() {
    pages_.stop_reading_up();
    if (lane_.parking()) lane_.unpin_all();
  }
  bool is_paged_out(QueuePosition position) { return pages_.is_paged_out(position); }
  std::optional<PagedRange> dropped_at_or_behind(QueuePosition position) {
    return pages_.dropped_at_or_behind(position);
  }
  std::optional<ChunkView> view(const PagedRange& range) { return pages_.view(range); }

  ChunkView view_with(QueuePosition position) { return pages_.view_with(position); }

  // ---- chunks that cannot be read ----
  // Calls `then`, perhaps later, with the answer that read() is to get in place of `error`.
  void repair(ChunkNumber number, const StorageError& error, QueueJournal::ChunkThen then);
  // Moves the chunk with this position to a new place, which also repairs it. Does nothing while
  // another move is in the way.
  void rewrite(QueuePosition position);
  bool is_lost(QueuePosition position) { return pages_.is_lost(position); }
  std::vector<PositionRange> positions() { return pages_.positions(); }

  // ---- answers of the disk ----
  void written(ChunkNumber number, StorageResult<ChunkRef> place);
  void read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk);
  void retry();

  // ---- DiskTenant ----
  void move_out(LogEpoch up_to) override;
  bool has_moved_out(LogEpoch up_to) override;
  void moved_out(LogEpoch up_to, bool whole) override;
  void leave(const std::shared_ptr<SegmentFile>& file) override { pages_.leave(file); }
  bool is_leaving(const std::shared_ptr<SegmentFile>& file) const override {
    return pages_.is_leaving(file);
  }
  void left(const std::shared_ptr<SegmentFile>& file) override { pages_.left(file); }
  QueueSpace space() const override { return pages_.space(id_.queue); }

 private:
  // From this position on messages were logged in this epoch or later.
  struct Label {
    LogEpoch epoch{};
    QueuePosition from = 0;
  };

  // What happens to messages in it counts once it is committed.
  struct OpenTransaction {
    TxId id{};
    QueuePosition first_published = UINT64_MAX;
    std::vector<PositionRun> departed;
  };

  void write(ChunkNumber number, std::shared_ptr<const Chunk> chunk) override;
  void read(ChunkNumber number, const ChunkRef& place) override;
  void lost(std::uint64_t messages, const StorageError& error) override;
  void stopped_at(QueuePosition position, std::string_view stored) override;

  void say_settled(const PositionRun& run);
  void say_returned(const PositionRun& run, DeliveryCounts counts);
  void label(LogEpoch epoch, QueuePosition position);
  void note_logged(const PositionRun& run);
  OpenTransaction* open_transaction();
  void keep_published();
  QueuePosition end_of(LogEpoch up_to) const;

  QueueJournal& journal_;
  MessageLane& lane_;
  const LaneId id_;
  const StoredQueueId stored_id_;
  const Durability durability_;
  QueueReplication* replication_;
  QueuePages pages_;
  ShortFifo<Label> labels_;
  std::vector<OpenTransaction> open_transactions_;
  std::vector<PositionRun> removed_;  // These are gone here, and the group has yet to settle them.
  std::vector<TxId> move_waits_for_;  // transactions in which messages had left when it began
  DeliverySlot mark_;
  QueuePosition marked_ = 0;
};

}  // namespace coney
