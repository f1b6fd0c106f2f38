#pragma once
// What a stream keeps on disk: log records of what was published, and chunks in segments, which
// take over once they are full. Used on the stream's shard.
//
// A message counts (is committed) when its record is as durable as the vhost asks for and its
// transaction, if it has one, has ended. Only committed messages go into chunks, so that what a
// chunk has at an offset never becomes another message. Of a replicated stream the log has what its
// group writes there, and only committed messages get here.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/config/config.h"
#include "broker/model/message/stream_run.h"
#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "broker/queue/paging/queue_chunk.h"
#include "broker/queue/replicated/replica.h"
#include "broker/queue/stream/page_cache.h"
#include "broker/queue/stream/stream_core.h"
#include "persistence/recovery/recovery.h"

namespace coney {

class StreamStorage final : public DiskTenant {
 public:
  // `replica` is null if the stream is not replicated.
  StreamStorage(QueueJournal& journal, PageCache& pages, StreamCore& core, QueueId id,
                StoredQueueId stored_id, Durability durability, Replica* replica);

  Durability durability() const { return durability_; }
  std::size_t chunk_bytes() const { return chunk_bytes_; }
  void set_chunk_bytes(std::size_t bytes) { chunk_bytes_ = bytes; }

  // All that was published is in the log, and no transaction is open.
  bool is_settled() const {
    return turns_.empty() && open_transactions_.empty() && !log_has_failed_;
  }
  // The stream is replicated from here on. REQUIRES: is_settled().
  void join(Replica& replica) { replica_ = &replica; }

  // ---- what happens to the stream ----
  // The last message of the tail was published. `body` 0: it is logged here.
  void published(BodyId body);
  // `then` learns whether the operation is durable. REQUIRES: the stream is not replicated.
  void log_tracking(const TrackOperation& track, const std::function<void(bool)>& then);
  // A crash may undo the last log_tracking() for this name.
  bool may_lose_tracking(std::string_view name) const { return undurable_names_->contains(name); }
  // The same as published() in a replicated stream.
  void placed();
  // Its messages are gone, and are to come anew from `begin` on.
  void clear(QueuePosition begin);
  // The oldest of the turns that published something is durable, or lost.
  void logged(bool durable);
  void transaction_ended(TxId id);
  // Everything in front of it is committed.
  QueuePosition committed() const;
  // No message from here on has been confirmed. This is ahead of committed() while earlier messages
  // wait for their transaction, or for a second try after a failed write.
  QueuePosition confirmed_end() const { return std::max(durable_, written_); }
  // Makes chunks of what is committed and fills one.
  void seal_full();
  void seal_committed() {
    while (seal(core_.committed())) {
    }
  }
  void dropped(const StreamCore::Dropped& dropped);
  void restore(RecoveredQueue& recovered);
  void deleted();

  // ---- pages ----
  // Null: read() tells the core when it is there.
  StreamPagePtr page(ChunkNumber number);
  void read_ahead(ChunkNumber number);
  // How a chunk can be read without becoming a page. REQUIRES: the core has it.
  ChunkView view(ChunkNumber number);

  // ---- chunks that cannot be read; see QueueStorage ----
  void repair(ChunkNumber number, const StorageError& error, QueueJournal::ChunkThen then);
  void rewrite(ChunkNumber number);

  // ---- answers of the disk ----
  void written(ChunkNumber number, StorageResult<ChunkRef> place);
  void read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk);
  void retry();

  // ---- DiskTenant ----
  bool logs() const override { return true; }
  void move_out(LogEpoch up_to) override;
  bool has_moved_out(LogEpoch up_to) override;
  void moved_out(LogEpoch up_to, bool whole) override;
  void leave(const std::shared_ptr<SegmentFile>& file) override;
  bool is_leaving(const std::shared_ptr<SegmentFile>& file) const override;
  void left(const std::shared_ptr<SegmentFile>& file) override;
  QueueSpace space() const override;

 private:
  struct Stored {
    QueueChunk chunk;
    std::vector<PositionRange> lives;  // restored: which of it; empty: all
  };
  // From this offset on messages were logged in this epoch or later.
  struct Label {
    LogEpoch epoch{};
    QueuePosition from = 0;
  };
  struct OpenTransaction {
    TxId id{};
    QueuePosition first = 0;
  };
  // Records of a turn that are not durable yet.
  struct Turn {
    std::uint64_t number = 0;
    QueuePosition end = 0;
  };

  void label(LogEpoch epoch);
  Stored* find(ChunkNumber number);
  ChunkNumber number_of(std::size_t index) const { return ChunkNumber{first_number_ + index}; }
  LaneId lane() const { return {id_, 0}; }
  void log(const StreamMessage& each, BodyId body);
  void log_run(const StreamMessage& each, const StreamRun& run);
  void log_all_tracking();
  void await_turn();
  void log_again();
  bool seal(QueuePosition end);
  void add(ChunkNumber number, QueueChunk::Bytes chunk);
  void ask(Stored& stored, ChunkNumber number);
  StreamPagePtr keep_page(ChunkNumber number, const Stored& stored, const QueueChunk::Bytes& chunk);
  void give_up(ChunkNumber number, const StorageError& error);
  QueuePosition end_of(LogEpoch up_to) const;
  void restore_chunk(RecoveredChunk chunk);
  void restore_between(const RecoveredMessage* first, const RecoveredMessage* end);
  void restore_tail(const RecoveredMessage& each);
  void report_lost(std::uint64_t messages, const StorageError& error) const;

  QueueJournal& journal_;
  PageCache& pages_;  // of all streams of the shard
  StreamCore& core_;
  const QueueId id_;
  const StoredQueueId stored_id_;
  const Durability durability_;
  Replica* replica_;
  std::size_t chunk_bytes_ = kStreamChunkBytes;
  std::deque<Stored> chunks_;  // those of the core
  std::uint64_t first_number_ = 1;
  std::deque<Label> labels_;
  std::vector<OpenTransaction> open_transactions_;
  std::deque<Turn> turns_;
  QueuePosition durable_ = 0;      // everything in front of it is in the log, or in a chunk
  QueuePosition written_ = 0;      // The end of the last turn that has reached the log.
  bool log_has_failed_ = false;    // what is not durable has to be logged again
  std::uint64_t relogged_in_ = 0;  // earlier turns say nothing any more
  // Each name has the turn of its last record. The journal's answer may outlive the stream.
  using Turns = std::map<std::string, std::uint64_t, std::less<>>;
  const std::shared_ptr<Turns> undurable_names_ = std::make_shared<Turns>();
};

}  // namespace coney
