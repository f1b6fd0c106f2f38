// Takes parked messages out of memory, and reads single ones back.

#include <algorithm>

#include "broker/model/message/stored_message.h"
#include "broker/queue/paging/queue_pages.h"

namespace coney {

bool QueuePages::has_shelved(const Page& page) const {
  const MessageLane::Parking* parking = lane_.parking();
  const auto [first, last] = page.positions;
  return parking && std::min(parking->shelves.positions().next(first),
                             parking->leaving.positions().next(first)) <= last;
}

void QueuePages::limit_parked(std::uint64_t window, const MayWrite& may_write) {
  constexpr std::uint64_t kLeast = 32 << 10;  // With less, each message would cost a read.
  parked_window_ = window = std::max(window, kLeast);
  unshelvable_ = std::min(unshelvable_, lane_.parked_memory());
  if (lane_.parked_memory() > std::max(window, unshelvable_ + window / 4)) shelve(may_write);
}

void QueuePages::shelve(const MayWrite& may_write) {
  if (lane_.parked_memory() == 0 || !lane_.departures().empty()) return;
  QueuePosition end = std::min(lane_.next_fresh(), keep_from_);
  // A dropped range may come back, and no message behind a paged range can be parked.
  for (const PositionRun& run : departing_) {
    if (dropped_page(run)) end = std::min(end, run.first);
  }
  Page* page = nullptr;
  for (auto at = lane_.next_resident(0); at < end; at = lane_.next_resident(at + 1)) {
    const MessageLane::Entry& entry = *lane_.find(at);
    if (!lane_.may_shelve(at, entry)) continue;
    if (!page || at > page->positions.last) {
      page = page_with(at);
      if (page) {
        note_counts(*page, at);
      } else if (may_evict() && may_write()) {
        page = &store_from(at, end);
      }
    }
    if (page && entry.stored() && !page->corrupt) lane_.shelve(page->positions.last, at);
  }
  lane_.trim();
  unshelvable_ = lane_.parked_memory();
}

// The messages behind a wanted one are likely to follow. The more chunks are in use, the less
// room the window has, and the fewer of them are taken.
void QueuePages::unshelve(Page& page, const Chunk& chunk) {
  const MessageLane::Parking& parking = *lane_.parking();
  const std::uint64_t room = parked_window_ - std::min(parked_window_, parking.memory);
  const std::uint64_t enough = parking.memory + std::max(room / 8, parked_window_ / 1024);
  const bool measures = parking.shelves.is_estimated(page.positions.last);
  const bool durable = chunk.header().stream == SegmentStream::kDurable;
  const QueuePosition first = parking.wanted.next(page.positions.first);
  QueuePosition wanted = first;
  ChunkEntry entry;
  for (ChunkReader reader = chunk.read(); reader.next(entry);) {
    if (wanted < entry.position) wanted = parking.wanted.next(entry.position);
    const bool follows = entry.position > first && parking.memory < enough;
    if (!measures && !follows && entry.position != wanted) continue;
    if (!parking.shelves.positions().contains(entry.position)) continue;
    if (MessageRef message = StoredMessage::decode(entry.payload, entry.persistent))
      lane_.unshelve(entry.position, std::move(message), facts_of(page, entry),
                     durable && (!entry.left_out || keeps_transient_));
  }
  // Other replicas may have supplied only a part of a damaged chunk.
  if (first > page.positions.last || !parking.shelves.positions().contains(first)) return;
  disk_.lost(1, {StorageErrorCode::kCorrupt, "their chunk lacks them"});
  lane_.lose(first);
}

void QueuePages::lose_shelved(const Page& page, const StorageError& error) {
  const PositionBits& shelved = lane_.parking()->shelves.positions();
  std::uint64_t lost = 0;
  for (auto at = shelved.next(page.positions.first); at <= page.positions.last;
       at = shelved.next(at)) {
    lane_.lose(at);
    ++lost;
  }
  disk_.lost(lost, error);
}

}  // namespace coney
