#pragma once
// One stream's thread: writes chunks to its open segment, syncs, closes and removes files, and
// offers for compaction. What each failure leads to is in segment_store.h.

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <thread>
#include <vector>

#include "persistence/file/file.h"
#include "persistence/inventory/inventory.h"
#include "persistence/segments/open_segment.h"
#include "persistence/segments/queue_files.h"
#include "persistence/segments/segment_room.h"
#include "persistence/segments/segment_scan.h"
#include "persistence/segments/segment_store.h"
#include "persistence/segments/segment_table.h"
#include "persistence/segments/unsynced_chunks.h"
#include "persistence/segments/work_queue.h"

namespace coney {

struct WriteRequest {
  std::shared_ptr<const Chunk> chunk;
  SegmentSink* sink = nullptr;
  SegmentCookie cookie = 0;
};

struct SyncRequest {
  SegmentSink* sink = nullptr;
  SegmentCookie cookie = 0;
  std::shared_ptr<SegmentFile> moved_from;
};

struct UnlistRequest {
  std::set<StoredQueueId> queues;
  std::promise<StorageResult<void>> done;
};

struct WriterWork {
  std::vector<WriteRequest> writes;
  std::vector<SyncRequest> syncs;
  std::vector<UnlistRequest> unlists;
  std::vector<std::shared_ptr<SegmentFile>> changed;  // released
  std::vector<std::shared_ptr<SegmentFile>> ended;    // offers
  bool shrinks = false;

  bool empty() const {
    return writes.empty() && syncs.empty() && unlists.empty() && changed.empty() && ended.empty() &&
           !shrinks;
  }
};

// The files know it for as long as anybody knows them, longer than the store may be there.
class WriterRequests : public WorkQueue<WriterWork>, public SegmentWatch {
 public:
  void space_changed(std::shared_ptr<SegmentFile> file) override {
    post([&](WriterWork& work) { work.changed.push_back(std::move(file)); });
  }
};

class SegmentWriter {
 public:
  struct Context {
    FileSystem& files;
    std::filesystem::path directory;
    SegmentStream stream;
    SegmentNumber next;  // of the first file that it makes
    std::uint32_t salt;  // see ChunkHeader
    SegmentOptions options;
    CompactionSink& compaction;
    std::optional<Inventory> inventory;  // Only the durable stream has one.
  };

  // Starts the thread. `found` has the files that are there already.
  SegmentWriter(Context context, const SegmentScan& found);
  // Does what was posted, closes the open file and ends the thread.
  ~SegmentWriter();

  // Any thread.
  WriterRequests& requests() { return *requests_; }
  const UnsyncedChunks& unsynced() const { return unsynced_; }
  const SegmentTable& table() const { return table_; }
  std::uint64_t bytes_in_flight() const { return in_flight_.load(std::memory_order_relaxed); }
  std::uint64_t given_up() const { return given_up_count_.load(std::memory_order_relaxed); }
  void write(WriteRequest request);
  // See SegmentStore::unlist().
  StorageResult<void> unlist(std::set<StoredQueueId> queues);

 private:
  using Clock = std::chrono::steady_clock;
  using FilePtr = std::shared_ptr<SegmentFile>;
  // An order by address would make the writer's actions differ between two runs of one seed.
  struct ByNumber {
    bool operator()(const FilePtr& a, const FilePtr& b) const { return a->number() < b->number(); }
  };

  void run();
  void handle(WriterWork work);
  void close();

  // Writing.
  void write_all(std::span<const WriteRequest> requests);
  StorageResult<std::vector<ChunkRef>> write_group(std::span<const WriteRequest> group);
  void write_what_fits(std::span<const WriteRequest> group);
  std::size_t group_size(std::span<const WriteRequest> requests) const;
  void answer(std::span<const WriteRequest> group, StorageResult<std::vector<ChunkRef>> refs);
  StorageResult<void> make_active();
  StorageResult<void> prove_disk();
  void leave_active();

  // Syncing.
  bool durable() const { return context_.stream == SegmentStream::kDurable; }
  void answer(std::span<const SyncRequest> requests);
  StorageResult<void> everything_synced(const FilePtr& but_for) const;
  void sync_open();
  StorageResult<void> sync_segment(OpenSegment& segment);
  void close_segments();
  bool close_segment(OpenSegment& segment);
  void give_up(OpenSegment& segment, const StorageError& error);

  // Unlisting.
  StorageResult<void> unlist_now(const std::set<StoredQueueId>& queues);
  StorageResult<void> unlist_in(const FilePtr& file, const std::set<StoredQueueId>& queues);

  // Space.
  bool is_open(const FilePtr& file) const;
  void shrink();
  void consider_all();
  void consider(const FilePtr& file);
  void remove(const FilePtr& file);
  void cut_off(SegmentFile& file, std::uint64_t end);
  bool check_removal(const FilePtr& file, const StorageResult<void>& step);
  void finish_removals();
  void forget(const FilePtr& file);
  void offer_some();
  void offer_given_up();
  void offer(const FilePtr& file);
  StorageResult<SegmentDirectory> directory_of(const FilePtr& file);
  void end_offer(const FilePtr& file);
  void try_again(const FilePtr& file);
  void retry_what_is_due();
  void postpone();

  Context context_;
  std::shared_ptr<WriterRequests> requests_ = std::make_shared<WriterRequests>();
  UnsyncedChunks unsynced_;
  SegmentTable table_;
  QueueFiles queue_files_;  // Stays empty for the spill stream.
  std::atomic<std::uint64_t> in_flight_{0};
  std::atomic<std::uint64_t> given_up_count_{0};

  // The thread's own.
  SegmentRoom room_{context_.options.reserve};
  std::unique_ptr<OpenSegment> active_;
  std::vector<std::unique_ptr<OpenSegment>> closing_;  // full, or a write to it failed
  struct GivenUp {
    SegmentDirectory directory;
    std::uint64_t synced_bytes = 0;  // Is 0 if no chunk was synced.
  };
  std::map<FilePtr, GivenUp, ByNumber> given_up_;  // their sync failed
  std::vector<FilePtr> changed_;                   // to be considered
  std::set<FilePtr, ByNumber> postponed_;          // to be considered again later
  std::set<FilePtr, ByNumber> removals_;           // for finish_removals()
  std::vector<FilePtr> candidates_;                // to be offered
  std::set<FilePtr> offers_;                       // that the sink has
  std::optional<Clock::time_point> retry_at_;
  std::thread thread_;
};

}  // namespace coney
