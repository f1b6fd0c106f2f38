#include "broker/queue/paging/queue_chunk.h"

#include <cassert>

namespace coney {

// If a copy cannot be written, the chunk stays in place, and the file is offered again later.
bool QueueChunk::written(const StorageResult<ChunkRef>& place) {
  if (move_ == Move::kWriting) {
    move_ = Move::kNone;
    if (!place) return false;
    // A copy moves on before left() if its file could not be synced. The store then keeps all
    // files.
    old_place_.release_rest();
    old_place_ = std::exchange(place_, LiveChunk(*place));
    return true;
  }
  assert(bytes_);  // Each write is answered once.
  failed_ = !place;
  if (!place) return false;
  place_ = LiveChunk(*place);
  bytes_.reset();
  return false;
}

QueueChunk::Read QueueChunk::read() {
  const Read read{std::exchange(wanted_, false), move_ == Move::kReading};
  if (read.moves) move_ = Move::kNone;
  return read;
}

bool QueueChunk::leave(const File& file) {
  if (place().file != file || move_ != Move::kNone) return false;
  move_ = Move::kReading;
  return !wanted_;
}

bool QueueChunk::left(const File& file) {
  if (old_file() != file) return false;
  old_place_.release_rest();
  old_place_ = {};
  return true;
}

void QueueChunk::shrink(std::uint64_t live, std::uint64_t written) {
  if (!place()) return;
  const auto keep = static_cast<std::uint32_t>(place().length * live / written);
  if (place_.live_bytes() > keep) place_.release(place_.live_bytes() - keep);
}

void QueueChunk::release() {
  place_.release_rest();
  old_place_.release_rest();
}

}  // namespace coney
