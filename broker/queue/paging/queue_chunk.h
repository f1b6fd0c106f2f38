#pragma once
// Tracks the location of a chunk of a queue's messages: in memory until it is written, then in a
// segment file, and in another file when the first is compacted. The class decides which disk
// requests are needed and takes their answers; the queue makes the requests. Used on the queue's
// shard.

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/queue/paging/space_tally.h"
#include "persistence/segments/chunk.h"
#include "persistence/segments/segment_file.h"

namespace coney {

class QueueChunk {
 public:
  using Bytes = std::shared_ptr<const Chunk>;
  using File = std::shared_ptr<SegmentFile>;

  // A chunk that is being written.
  explicit QueueChunk(Bytes bytes) : bytes_(std::move(bytes)) {}
  // A chunk that recovery has found on disk.
  explicit QueueChunk(ChunkRef place) : place_(std::move(place)) {}

  const Bytes& bytes() const { return bytes_; }           // Null once the chunk is written.
  const ChunkRef& place() const { return place_.ref(); }  // Empty until the chunk is written.
  const File& old_file() const { return old_place_.ref().file; }  // see left()

  // Takes the answer to a write. Returns true if the chunk has moved to another file.
  bool written(const StorageResult<ChunkRef>& place);

  // The queue wants to read the chunk. Returns true unless a read is already in progress.
  bool ask() {
    const bool asked = move_ == Move::kReading;
    return !std::exchange(wanted_, true) && !asked;
  }
  bool is_wanted() const { return wanted_; }
  // Says whether a finished read is for the queue, for copy(), or for both.
  struct Read {
    bool wanted = false;
    bool moves = false;
  };
  Read read();

  // Notes a failed disk request. retry() clears the failure, and returns whether there is a request
  // to repeat.
  void fail() { failed_ = true; }
  bool has_failed() const { return failed_; }
  bool retry() { return std::exchange(failed_, false); }

  // ---- moving to another file ----
  // Starts a move if the chunk is in `file`. Returns true if the caller has to request a read.
  bool leave(const File& file);
  bool is_leaving(const File& file) const { return move_ != Move::kNone && place().file == file; }
  // The chunk is on its way to another place, or has not released its former place yet.
  bool is_moving() const { return move_ != Move::kNone || old_file(); }
  // Builds a chunk of the live messages, to be written elsewhere. `lives` is called for each
  // ChunkEntry, and may change its facts. Returns null if no message is live, and the chunk stays.
  template <typename Lives>
  Bytes copy(const Chunk& chunk, Lives&& lives);
  // The new place is synced to disk, or both files were given up. Returns true if the chunk's
  // former place was in `file`.
  bool left(const File& file);

  // ---- space ----
  // Only `live` of the `written` messages of the chunk remain.
  void shrink(std::uint64_t live, std::uint64_t written);
  void release();  // No message remains.
  void add_to(SpaceTally& tally) const {
    tally.add(place_);
    tally.add(old_place_);
  }

 private:
  enum class Move : std::uint8_t { kNone, kReading, kWriting };

  Bytes bytes_;
  LiveChunk place_;
  LiveChunk old_place_;  // Released by left().
  Move move_ = Move::kNone;
  bool wanted_ = false;
  bool failed_ = false;
};

template <typename Lives>
QueueChunk::Bytes QueueChunk::copy(const Chunk& chunk, Lives&& lives) {
  ChunkBuilder builder;
  ChunkEntry entry;
  for (ChunkReader reader = chunk.read(); reader.next(entry);) {
    if (!lives(entry)) continue;
    builder.add(entry.position, entry.persistent, entry.facts, {}, entry.payload, entry.left_out);
  }
  if (builder.empty()) return nullptr;
  move_ = Move::kWriting;
  const ChunkHeader& header = chunk.header();
  const SegmentStream stream = builder.all_left_out() ? header.stream : SegmentStream::kDurable;
  return std::make_shared<const Chunk>(builder.finish(header.queue, stream));
}

}  // namespace coney
