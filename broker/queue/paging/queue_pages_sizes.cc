// Measures the bodies of chunks whose size the lane has only as an estimate.

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/queue/core/length_limit.h"
#include "broker/queue/paging/queue_pages.h"

namespace coney {

void QueuePages::take_settings(const QueueSettings& settings) {
  LengthLimit limit(settings.type == QueueType::kQuorum);
  limit.take_settings(settings);
  measures_ = measures_ || settings.max_length_bytes;
  drops_for_bytes_ = settings.max_length_bytes && limit.drops_head();
  for (Page& page : chunks_) {
    if (page.is_estimated) note_estimate(page);
  }
}

// Gives the lane the chunk's paged range, with its share of the chunk's bytes as an estimate.
void QueuePages::restore_paged(Page& page, std::uint64_t chunk_bytes) {
  assert(page.paged_from && page.count != 0);
  lane_.restore_paged({*page.paged_from, page.positions.last, page.paged_count,
                       chunk_bytes * page.paged_count / page.count, page.paged_count});
  note_estimate(page);
}

void QueuePages::note_estimate(Page& page) {
  page.is_estimated = true;
  next_measured_ = std::min(next_measured_, page.positions.first);
  if (drops_for_bytes_) lane_.resize_paged(page.positions.last, 0);
}

bool QueuePages::needs_measuring(const Page& page) const {
  return measures_ && page.is_estimated && page.paged_from;
}

void QueuePages::measure_next() {
  if (!measures_) return;
  for (auto at = at_or_behind(next_measured_); at != chunks_.end(); ++at) {
    next_measured_ = at->positions.first;
    if (!needs_measuring(*at) || at->chunk.has_failed()) continue;
    if (!at->bytes()) {
      if (at->chunk.ask()) disk_.read(at->number, at->chunk.place());
      return;
    }
    measure(*at, at->bytes());
  }
  next_measured_ = UINT64_MAX;
}

// A damaged chunk counts as zero. It is read again, and given up, only when its turn comes.
void QueuePages::measure(Page& page, const StorageResult<QueueChunk::Bytes>& chunk) {
  if (!chunk && chunk.error().code != StorageErrorCode::kCorrupt) return page.chunk.fail();
  std::uint64_t bytes = 0;
  if (chunk) {
    ChunkEntry entry;
    for (ChunkReader reader = (*chunk)->read(); reader.next(entry);) {
      if (!is_wanted(page, entry)) continue;
      if (const MessageRef message = StoredMessage::decode(entry.payload, entry.persistent))
        bytes += message->body().size();
    }
  }
  page.is_estimated = false;
  lane_.resize_paged(page.positions.last, bytes);
  lane_.paged_changed();
}

}  // namespace coney
