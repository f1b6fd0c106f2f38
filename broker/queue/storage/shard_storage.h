#pragma once
// One shard's way to the disk: the batch of log records that its turn builds up, who waits for them
// to be durable, the chunks that its queues write and read. Used on the shard's thread; what the
// log and the segment store have to say comes as mail.
//
// At the end of a turn the batch is handed over before any mail or byte leaves the shard, so that
// whatever others do because of this turn stands behind it in the log.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/config/config.h"
#include "broker/model/message/message.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "broker/queue/storage/compaction.h"
#include "broker/queue/storage/node_storage.h"
#include "broker/queue/storage/storage_host.h"
#include "broker/queue/stream/page_cache.h"
#include "persistence/log/log_batch.h"
#include "persistence/log/log_sink.h"
#include "persistence/segments/segment_store.h"

namespace coney {

class ShardStorage final : public QueueJournal, public LogSink, public SegmentSink {
 public:
  using Done = std::function<void(bool durable)>;

  ShardStorage(ShardId shard, StorageHost& host) : shard_(shard), host_(host) {}

  // Before the shard's thread runs. Without it nothing is kept on disk: queues live in memory.
  void attach(NodeStorage& node);
  // Any thread: see StorageHost::mail().
  void mail(StorageMail mail) { host_.mail(std::move(mail)); }

  // ---- QueueJournal ----
  bool attached() const override { return node_ != nullptr; }
  void confirm_when(Durability durability, const ConfirmMail& confirm) override;
  void tell_when(Durability durability, QueueId queue) override;
  void call_when(Durability durability, Done then) override;
  void joins_transaction(TxId id, QueueId queue) override { joined_[id].push_back(queue); }
  void use_stream_formats() override { node_->use_stream_formats(); }
  void forget_earlier_chunks(StoredQueueId queue) override {
    if (attached()) discarded_.insert(queue);
  }
  StorageResult<DeliverySlot> delivery_slot(StoredQueueId queue) override {
    return node_->delivery_slot(queue);
  }
  void release_delivery_slot(StoredQueueId queue) override { node_->delivery_map().release(queue); }
  void write(const LaneId& lane, ChunkNumber number, std::shared_ptr<const Chunk> chunk) override;
  void read(const LaneId& lane, ChunkNumber number, const ChunkRef& place) override;
  void abandon_requests(QueueId queue) override;
  void read_once(const ChunkRef& place, ChunkThen then) override;
  // Publishers should wait (ShardConnections::wait_for_storage).
  bool begin_move(const std::shared_ptr<SegmentFile>& file) override;
  bool congested() const override;
  bool has_gap() const override { return retirement_.doubtful.has_value(); }
  bool takes_evictions() const override { return !node_->are_segments_congested(); }

  // What streams have read lately.
  PageCache& stream_pages() { return stream_pages_; }

  // ---- for channels ----
  // Logs the message for the queues that will name it; see LogBatch.
  BodyId log_bodies(const MessageBatch& messages);  // the id of the first
  TxId new_transaction() { return TxId{new_id()}; }
  // What is logged in between belongs to the transaction; end says whether there is anything.
  void begin_part(TxId id);
  bool end_part();
  // All parts are on their way: `logged` says whether this shard has logged one, `others` will say
  // so of theirs. `done` runs when the transaction is that durable, or is lost.
  void commit(TxId id, Durability durability, bool logged, std::vector<ShardId> others, Done done);
  // `lost`: the part may not be there, and the transaction is no success.
  void part_logged(TxId id, bool logged, bool lost = false);
  // Committed or lost: its messages are like any other.
  void transaction_ended(TxId id);
  // congested() as it was at the end of the last turn.
  bool was_congested() const { return congested_; }

  // ---- for the shard ----
  void submit();      // at the end of a turn, before mail and bytes leave
  void after_mail();  // and after it
  void tick();        // every Shard::kTickInterval
  // No queue waits any more for what a restart brings: what stood in front of that goes on.
  void restored() { start_retirement(); }
  void handle(LogNewsMail& mail);
  void handle(ChunkWrittenMail& mail);
  void handle(ChunkReadMail& mail);
  void handle(SegmentsSyncedMail& mail);
  void handle(CompactMail& mail);

 private:
  static constexpr std::uint32_t kTicksPerSpace = 8;  // two seconds
  static constexpr std::size_t kMostSpaces = 100;     // queues of a shard

  // Who waits for a batch.
  struct Waiting {
    LogSequence sequence{};
    std::vector<ConfirmMail> confirms;
    std::vector<Done> others;
    std::vector<QueueId> queues;
    bool empty() const { return confirms.empty() && others.empty() && queues.empty(); }
  };
  struct Leaving {
    std::shared_ptr<SegmentFile> file;
    std::shared_ptr<Compaction> compaction;  // Null: a queue moves some of its own chunks.
    SegmentCookie cookie = 0;  // of the sync that it waits for; 0: it waits for its chunks
    bool begun = false;
  };
  struct Commit {
    Durability durability{};
    bool logged = false;
    std::vector<ShardId> others;
    std::size_t answers = 0;  // to come
    Done done;
    bool lost = false;
  };
  struct Request {
    LaneId lane;
    ChunkNumber number{};
    std::int64_t bytes = 0;  // to be written or read
    ChunkThen then{};        // of read_once()
  };
  // Moving out of the log what was put there up to an epoch: chunks are written and synced, then
  // the log is told which of their messages live.
  struct Retirement {
    LogEpoch up_to{};
    std::optional<LogEpoch> wanted;
    // The log has lost some of this: it is told of every queue what lives.
    std::optional<LogEpoch> doubtful;
    bool running = false;   // the segments are being synced
    bool finished = false;  // to be told to the log once the batch is handed over
    // The bytes that retirements have logged again, such as uncommitted Raft entries, by epoch.
    std::map<LogEpoch, std::uint64_t> checkpoint_bytes;
  };

  // LogSink, on the log's thread
  void written(LogSequence up_to) override;
  void synced(LogSequence up_to) override;
  void failed(LogSequence up_to, const StorageError& error) override;
  void recovered(LogEpoch up_to) override;
  void epoch(LogEpoch now) override;
  void retire(LogEpoch up_to) override;
  // SegmentSink, on the store's threads
  void chunk_written(SegmentCookie cookie, StorageResult<ChunkRef> where) override;
  void chunk_read(SegmentCookie cookie, StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void segments_synced(SegmentCookie cookie, StorageResult<void> result) override;

  bool claim_room(std::uint64_t bytes) override;
  void unlist_discarded();
  void submit_batch();
  void write_marks();
  void start_reads();
  LogShard log_shard() const;
  std::uint64_t new_id();
  SegmentCookie remember(const LaneId& lane, ChunkNumber number, std::int64_t bytes);
  Request forget(SegmentCookie cookie);
  void finish(TxId id, Commit commit);
  void hand_over(Waiting& waiting, std::deque<Waiting>& to, LogSequence sequence);
  void settle(std::deque<Waiting>& waiting, LogSequence up_to, bool durable);
  template <typename Visit>
  void for_each_logging_tenant(Visit visit);
  void start_retirement();
  void end_retirement(bool synced);
  template <typename Visit>
  void for_each_tenant(Visit visit);
  bool is_being_left(const std::shared_ptr<SegmentFile>& file) const;
  void go_on(Leaving& leaving);
  void finish(const Leaving& leaving);
  void tell_space();

  const ShardId shard_;
  StorageHost& host_;
  NodeStorage* node_ = nullptr;
  bool marks_fail_ = false;       // and it was said
  Waiting for_sync_, for_write_;  // of this turn
  std::deque<Waiting> waiting_for_sync_, waiting_for_write_;
  bool epoch_is_new_ = false;
  std::uint64_t last_id_ = 0;
  std::uint64_t records_before_ = 0;   // in the batch when it began
  std::set<StoredQueueId> discarded_;  // In this turn.
  std::map<TxId, std::vector<QueueId>> joined_;
  std::map<TxId, Commit> commits_;  // that wait for the parts of other shards
  std::unordered_map<SegmentCookie, Request> requests_;
  SegmentCookie last_cookie_ = 0;
  Retirement retirement_;
  std::vector<Leaving> leaving_;
  PageCache stream_pages_;
  CachedPages cached_pages_{cache_, stream_pages_};
  // The reads of queues that wait, because the answers to earlier ones may fill the memory.
  Fifo<std::pair<SegmentCookie, ChunkRef>> waiting_reads_;
  std::uint64_t reading_bytes_ = 0;
  std::uint64_t next_space_tick_ = kTicksPerSpace;
  std::uint64_t ticks_ = 0;
  std::int64_t refused_bytes_ = 0;   // of chunks that wait in memory for the disk to take them
  std::uint64_t claimed_bytes_ = 0;  // in this turn
  bool lacks_room_ = false;          // and it was said
  bool congested_ = false;
};

}  // namespace coney
