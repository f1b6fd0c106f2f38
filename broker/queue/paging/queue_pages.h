#pragma once
// The part of a queue that segments on disk hold: which chunk has which positions, what of it still
// lives, and when messages leave memory or come back. Runs on the queue's shard only; writing and
// reading happen elsewhere and are answered by written() and read().
//
// Chunks never overlap. One with tracked messages may have others between them: marked, so that a
// restart leaves them out. A chunk is *resident* while its messages are in the lane,
// else the lane has its range as paged out. The bytes of a chunk that is not written yet stay in
// memory, so whatever the disk does, nothing depends on it for order or content.
//
// A chunk's header does not give the size of the bodies. The lane therefore has only an estimate
// after a restart, or after another replica has removed messages; see take_settings().

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/base/short_fifo.h"
#include "broker/model/arguments/queue_settings.h"
#include "broker/queue/core/message_lane.h"
#include "broker/queue/paging/chunk_view.h"
#include "broker/queue/paging/queue_chunk.h"
#include "broker/queue/paging/queue_space.h"
#include "persistence/recovery/recovery.h"
#include "persistence/segments/chunk.h"
#include "persistence/segments/segment_file.h"

namespace coney {

// Names a chunk of one queue as long as the queue lives.
enum class ChunkNumber : std::uint64_t {};

// How a queue reaches the disk.
class QueueDisk {
 public:
  virtual ~QueueDisk() = default;
  // Answered by QueuePages::written().
  virtual void write(ChunkNumber number, std::shared_ptr<const Chunk> chunk) = 0;
  // Answered by QueuePages::read().
  virtual void read(ChunkNumber number, const ChunkRef& place) = 0;
  // Messages could not be read back and are given up.
  virtual void lost(std::uint64_t messages, const StorageError& error) = 0;
  // A newer program has written this message. Its chunk and all later ones stay paged out.
  virtual void stopped_at(QueuePosition /*position*/, std::string_view /*stored*/) {}
};

class QueuePages {
 public:
  // Chunks of tracked messages are there after a restart. `id` is any number where none is tracked.
  QueuePages(MessageLane& lane, QueueDisk& disk, StoredQueueId id)
      : lane_(lane), disk_(disk), id_(id) {}
  QueuePages(const QueuePages&) = delete;
  QueuePages& operator=(const QueuePages&) = delete;

  bool empty() const { return chunks_.empty(); }
  void compact() {
    if (chunks_.empty()) chunks_.shrink_to_fit();
  }
  // What stands there or behind stays in memory: it does not count yet (an open transaction).
  void keep_from(QueuePosition position) { keep_from_ = position; }
  // The queue is deleted: nothing of it is needed on disk. Just destroyed, everything stays there.
  void release_all();
  // If the queue drops its head for a limit in bytes, estimated chunks count as zero until they are
  // measured. REQUIRES: it precedes the core's use of the limit.
  void take_settings(const QueueSettings& settings);
  // Under a limit in bytes, it asks for the next estimated chunk, which read() then measures.
  void measure_next();

  // Takes one chunk's worth out of memory, but nothing of the first `keep` bytes.
  void page_out(std::uint64_t keep);
  // ---- for the node's budget: queue_pages_eviction.cc ----
  using MayWrite = std::function<bool()>;
  // Pages out all that was never delivered, unless that is less than `least` bytes. With
  // `keeps_head`, the first chunk's worth stays. Otherwise nothing is read ahead until wake().
  void evict_fresh(bool keeps_head, std::uint64_t least, const MayWrite& may_write);
  // Hollows out the messages that have been delivered, by this leader or by an earlier one.
  void evict_delivered(bool keeps_head, std::uint64_t least, const MayWrite& may_write);
  // Fills the hollow message that is needed next, or asks for its chunk. Returns true if the lane
  // has changed. Only a leader needs its next message.
  bool fill_next(bool leads);
  // ---- parked messages: queue_pages_shelves.cc ----
  // Shelves all parked messages that it can.
  void shelve(const MayWrite& may_write);
  // The same if they exceed this many bytes, which also limit how many are read ahead.
  void limit_parked(std::uint64_t window, const MayWrite& may_write);

  bool rests() const { return rests_; }
  void wake() { rests_ = false; }
  // The bytes of ready messages that the lane may keep in memory. They limit read_ahead().
  void take_window(std::uint64_t window);
  // Asks for what will be needed soon.
  void read_ahead();
  // Whether this message and all in front of it are in memory. If they are not, read_ahead() brings
  // them back. They are not paged out again until stop_reading_up().
  bool read_up_to(QueuePosition position);
  bool is_reading_up() const { return needed_end_ != 0; }
  void stop_reading_up() { needed_end_ = 0; }
  // These messages have left the queue (MessageLane::departures).
  void departed(const PositionRun& run);
  // Takes those of these (ascending) that are paged out out of the queue, and says which they were.
  // Those that were in memory have been taken out of the lane before: they are not brought back
  // either when their chunk is paged out again. A size of zero stands for an unknown size too.
  std::vector<PositionRun> remove(const std::vector<ReadyMessage>& messages);
  // A message at this position is in the queue, and only on disk.
  bool is_paged_out(QueuePosition position);

  // These were given back, as somebody else says: those that are paged out keep it.
  void returned(const PositionRun& run, DeliveryCounts counts);

  // They have left the queue in a transaction that is open: on disk they have not yet, until
  // departed() is called for the same run.
  void departing(const PositionRun& run) { departing_.push_back(run); }
  // The queue's group has committed that these messages have left, which is told to the lane, too.
  // Some may have left before.
  void left_group(const PositionRun& run);
  // The first paged range that ends at this position or behind it, and whose drop is not final.
  // Its sizes are not known.
  std::optional<PagedRange> dropped_at_or_behind(QueuePosition position);
  // A leader has stepped down before its group committed the departures. Gives the lane back the
  // paged ranges that it has dropped, and returns the messages that are gone for good.
  // MessageLane::start_over() has to follow.
  std::vector<PositionRun> take_back_departures();

  // Answers of the disk. kCorrupt of a read gives the messages up, any other error is for retry().
  void written(ChunkNumber number, StorageResult<ChunkRef> place);
  void read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk);
  void retry();
  // Returns nullopt if the chunk is no longer needed.
  std::optional<PositionRange> positions_of(ChunkNumber number);
  // The chunk with this position is damaged, and will be given up when its turn comes.
  bool is_lost(QueuePosition position);

  // Writes a copy of every tracked message in front of `end` that no chunk has yet.
  void store(QueuePosition end);
  // Chunks that are written have all tracked messages in front of `end`.
  bool stores(QueuePosition end);
  // The positions of all tracked or stored messages of the queue, in order.
  std::vector<PositionRange> live_positions();
  std::vector<PositionRange> positions();  // but for those that are about to leave
  // Some messages of chunks that are still on disk have left: the log has to say which.
  bool has_gaps();
  // Of messages in chunks that were given back how often, as far as the log alone may know it.
  std::vector<CountedRange> counts();

  // What it takes in segments; the queue is for the caller to name.
  QueueSpace space(QueueId queue) const;

  // How messages that are paged out can be read without putting them back. nullopt: they are
  // damaged. REQUIRES: a range of the lane, or of dropped_at_or_behind().
  std::optional<ChunkView> view(const PagedRange& range);

  // The same for the whole chunk of a hollow or shelved message.
  ChunkView view_with(QueuePosition position);

  // Starts to move what lives in a file elsewhere. Call left() when nothing is_leaving() any more
  // and what was written since is synced: then the file is released.
  void leave(const std::shared_ptr<SegmentFile>& file);
  bool is_leaving(const std::shared_ptr<SegmentFile>& file) const;
  void left(const std::shared_ptr<SegmentFile>& file);
  // The file of the chunk with this position. Null if there is none, or if the chunk is moving.
  std::shared_ptr<SegmentFile> file_to_leave(QueuePosition position);
  // Starts to move only that chunk. REQUIRES: file_to_leave(position)
  void leave(QueuePosition position);

  // A queue that gets replicas must keep its transient messages too, or a restart would leave it
  // with other messages than they have. From here on chunks are moved without the marks.
  void keep_transient_messages() { keeps_transient_ = true; }
  // After that: some chunk still has to be rewritten, or its copy is not synced yet.
  bool has_unkept_messages();
  // The file whose chunks are to be rewritten next; null while others are on their way.
  std::shared_ptr<SegmentFile> file_to_rewrite() const;
  // As leave(), but only of the chunks that have marked messages.
  void rewrite(const std::shared_ptr<SegmentFile>& file);

  // What a restart has found. REQUIRES: nothing was paged yet; ascending. Messages in front of
  // `delivered` have been delivered before.
  void restore(RecoveredChunk chunk, QueuePosition delivered);
  void limit_delivered(QueuePosition end) { delivered_ = std::min(delivered_, end); }
  // A restart has found chunks of the queue there of which nothing lives.
  void restore_left_behind(const std::shared_ptr<SegmentFile>& file);

 private:
  struct Page {
    ChunkNumber number{};
    QueueChunk chunk;
    PositionRange positions;
    std::uint64_t count = 0;           // of messages when it was written or restored
    std::uint64_t live = 0;            // of them
    std::uint64_t copied = 0;          // messages in the copy that is being written
    QueueChunk::Bytes arrived;         // it was read, and it is not yet its turn
    std::vector<PositionRange> lives;  // restored, or some were removed: which; empty: all
    std::vector<CountedRange> counts;  // restored: higher than those that the chunk has
    // From here to its end it is paged out; its messages in front of that are in memory.
    std::optional<QueuePosition> paged_from;
    std::uint64_t paged_count = 0;
    bool restored = false;  // a restart has found it
    // A restart would leave out some messages of the chunk, and of the copy that is being written.
    bool has_transient = false, copy_has_transient = false;
    bool has_hollow = false, is_to_fill = false;
    bool is_too_new = false;    // See QueueDisk::stopped_at().
    bool is_given_up = false;   // Its paged range was dropped because it is damaged.
    bool is_estimated = false;  // The lane does not have the true size of the paged bodies.
    std::optional<StorageError> corrupt;

    const QueueChunk::Bytes& bytes() const { return arrived ? arrived : chunk.bytes(); }
  };
  using Chunks = ShortFifo<Page>;
  class Storing;

  bool lives(const Page& page, const ChunkEntry& entry);
  Chunks::Iterator find(ChunkNumber number);
  Chunks::Iterator at_or_behind(QueuePosition position);  // the first that ends there or later
  Page* page_with(QueuePosition position);
  Page& add(Chunk chunk);
  Page& first_paged();
  bool needs_next_page() const;
  Page& page_out_from(QueuePosition from);
  void note_counts(Page& page, QueuePosition from);
  Page& store_from(QueuePosition from, QueuePosition end);
  bool has_shelved(const Page& page) const;
  void unshelve(Page& page, const Chunk& chunk);
  void lose_shelved(const Page& page, const StorageError& error);
  bool may_evict();
  QueuePosition end_of_head();
  std::optional<QueuePosition> next_to_fill(bool leads);
  void fill(Page& page, const Chunk& chunk);
  void note_holes(Page& page, QueuePosition from);
  Page& write_rest(QueuePosition from, QueuePosition end = UINT64_MAX);
  void take_what_is_there();
  bool stops_at_newer_message(Page& page, const Chunk& chunk);
  void put_back(Page& page, const Chunk& chunk);
  bool is_wanted(const Page& page, const ChunkEntry& entry) const;
  MessageFacts facts_of(const Page& page, const ChunkEntry& entry) const;
  void give_up(Page& page);
  void write_copy(Page& page, const Chunk& chunk);
  Chunks::Iterator shrink(Chunks::Iterator at, std::uint64_t messages);
  void leave_behind(const QueueChunk::File& file);
  bool is_paged_out(const Page& page, QueuePosition position) const;
  void end_departures(const PositionRun& committed);
  void left_memory(const PositionRun& run);
  Page* dropped_page(const PositionRun& departing);
  void restore_paged(Page& page, std::uint64_t chunk_bytes);
  void note_estimate(Page& page);
  bool needs_measuring(const Page& page) const;
  void measure(Page& page, const StorageResult<QueueChunk::Bytes>& chunk);

  MessageLane& lane_;
  QueueDisk& disk_;
  const StoredQueueId id_;
  Chunks chunks_;  // ascending positions
  std::uint64_t last_number_ = 0;
  QueuePosition keep_from_ = UINT64_MAX;
  QueuePosition needed_end_ = 0;
  QueuePosition hollow_end_ = 0;  // In front of it, there is nothing left to hollow out.
  bool rests_ = false;
  std::vector<PositionRun> departing_;
  QueuePosition delivered_ = 0;  // before the restart
  // What was put back and not delivered yet: last position and bytes.
  ShortFifo<std::pair<QueuePosition, std::uint64_t>> ahead_;
  // Files that still hold chunks of which nothing lives.
  std::vector<std::weak_ptr<SegmentFile>> left_behind_;
  static constexpr std::uint64_t kMostAhead = 4 * kChunkTargetBytes;
  std::uint64_t ahead_bytes_ = 0, enough_ahead_ = kMostAhead;
  std::uint64_t parked_window_ = 0;
  std::uint64_t unshelvable_ = 0;  // The memory of the parked messages that shelve() has left.
  QueuePosition next_measured_ = UINT64_MAX;
  bool measures_ = false;  // It outlasts the limit, which may have left chunks that count as zero.
  bool drops_for_bytes_ = false;
  bool keeps_transient_ = false;  // until no chunk has marked messages
};

}  // namespace coney
