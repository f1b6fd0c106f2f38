#pragma once
// Where a chunk of a queue's messages is: in memory until it is written, then in a segment file,
// and in another one once that is to go. It says what is to be asked of the disk and takes the
// answers; the queue does the asking. Used on the queue's shard.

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

  // It is being written.
  explicit QueueChunk(Bytes bytes) : bytes_(std::move(bytes)) {}
  // A restart has found it there.
  explicit QueueChunk(ChunkRef place) : place_(std::move(place)) {}

  const Bytes& bytes() const { return bytes_; }                   // null once it is written
  const ChunkRef& place() const { return place_.ref(); }          // none until then
  const File& old_file() const { return old_place_.ref().file; }  // see left()

  // The answer to a write. True when it has moved.
  bool written(const StorageResult<ChunkRef>& place);

  // The queue wants to read it. True when the disk has to be asked: it may have been already.
  bool ask() {
    const bool asked = move_ == Move::kReading;
    return !std::exchange(wanted_, true) && !asked;
  }
  bool is_wanted() const { return wanted_; }
  // What was read is for the queue, for copy(), or for both.
  struct Read {
    bool wanted = false;
    bool moves = false;
  };
  Read read();

  // The disk could not do it: it is tried again after retry(), which says whether there is
  // something to try.
  void fail() { failed_ = true; }
  bool has_failed() const { return failed_; }
  bool retry() { return std::exchange(failed_, false); }

  // ---- to another file ----
  // True when it lies in the file and the disk has to be asked for it.
  bool leave(const File& file);
  bool is_leaving(const File& file) const { return move_ != Move::kNone && place().file == file; }
  // The chunk is on its way to another place, or has not released the former one yet.
  bool is_moving() const { return move_ != Move::kNone || old_file(); }
  // Those messages that live, to be written elsewhere; `lives` is asked of each ChunkEntry, and may
  // change its facts. Null when none does: it stays.
  template <typename Lives>
  Bytes copy(const Chunk& chunk, Lives&& lives);
  // The new place is on disk for certain. True when it has been in the file.
  bool left(const File& file);

  // ---- space ----
  // Of the messages that it was written with so many live.
  void shrink(std::uint64_t live, std::uint64_t written);
  void release();  // none does
  void add_to(SpaceTally& tally) const {
    tally.add(place_);
    tally.add(old_place_);
  }

 private:
  enum class Move : std::uint8_t { kNone, kReading, kWriting };

  Bytes bytes_;
  LiveChunk place_;
  LiveChunk old_place_;  // to be released once it has left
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
