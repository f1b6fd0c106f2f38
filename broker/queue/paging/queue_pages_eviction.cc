// Gives memory back to the node's budget, and fills hollow messages again.

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/queue/paging/queue_pages.h"

namespace coney {

// A hole in a chunk says that its message has left, so all departures have to be final.
bool QueuePages::may_evict() {
  return departing_.empty() && lane_.departures().empty();
}

QueuePosition QueuePages::end_of_head() {
  QueuePosition end = lane_.next_fresh();
  const QueuePosition limit = lane_.is_paged() ? lane_.first_paged().first : lane_.end();
  std::uint64_t bytes = 0;
  lane_.visit(end, [&](const ResidentMessage& each) {
    if (each.position >= limit) return false;
    end = each.position + 1;
    bytes += each.message->size();
    return bytes < kChunkTargetBytes;
  });
  return end;
}

void QueuePages::evict_fresh(bool keeps_head, std::uint64_t least, const MayWrite& may_write) {
  if (!may_evict()) return;
  // The queue has to see its next message before it rests, to know when that expires.
  const bool has_next = lane_.has_next();
  rests_ = rests_ || (has_next && !keeps_head);
  if (lane_.resident_bytes() <= least) return;
  const QueuePosition first = std::max(rests_ ? lane_.next_fresh() : end_of_head(), needed_end_);
  for (QueuePosition at = lane_.next_resident(first); at < std::min(lane_.end(), keep_from_);) {
    const Page* const known = page_with(at);
    if (known ? known->corrupt.has_value() : !may_write()) break;
    at = lane_.next_resident(page_out_from(at).positions.last + 1);
  }
  lane_.trim();
  if (!has_next || !lane_.is_paged()) return;
  for (Page& page : chunks_) page.arrived = nullptr;
  // Nothing is read ahead until the messages that have stayed are delivered.
  ahead_.clear();
  ahead_bytes_ = first > lane_.next_fresh() ? UINT32_MAX : 0;
  if (ahead_bytes_ != 0) ahead_.push_back({first - 1, ahead_bytes_});
}

// Writes a chunk whose messages stay in memory.
QueuePages::Page& QueuePages::store_from(QueuePosition from, QueuePosition end) {
  Page& page = write_rest(from, end);
  for (auto at = from; at <= page.positions.last; at = lane_.next_resident(at + 1))
    lane_.mark_stored(at);
  return page;
}

void QueuePages::evict_delivered(bool keeps_head, std::uint64_t least, const MayWrite& may_write) {
  constexpr std::size_t kSmallest = 96;  // A stand-in takes half of that.
  if (!may_evict()) return;
  const std::optional head =
      keeps_head && lane_.has_next() ? std::optional(lane_.peek()) : std::nullopt;
  const QueuePosition read = lane_.is_paged() ? lane_.first_paged().first : lane_.end();
  const QueuePosition end =
      std::min(std::max(lane_.next_fresh(), std::min(needed_end_, read)), keep_from_);
  std::uint64_t bytes = 0;
  lane_.visit(hollow_end_, [&](const ResidentMessage& each) {
    return each.position < end && (bytes += each.message->size()) <= least;
  });
  if (bytes <= least) return;
  QueuePosition at = lane_.next_resident(hollow_end_);
  for (; at < end; at = lane_.next_resident(at + 1)) {
    MessageLane::Entry& entry = *lane_.find(at);
    if (entry.is_hollow() || entry.state() == MessageLane::State::kLeaving ||
        entry.message->size() < kSmallest)
      continue;
    Page* page = page_with(at);
    if (!page) {
      if (!may_write()) break;
      page = &store_from(at, end);
    }
    if (!entry.stored() || page->corrupt || (head && page == page_with(*head))) continue;
    page->has_hollow = true;
    lane_.hollow_out(entry);
  }
  const Page* const kept = head ? page_with(*head) : nullptr;
  hollow_end_ = std::min({at, end, kept ? kept->positions.first : end});
}

std::optional<QueuePosition> QueuePages::next_to_fill(bool leads) {
  if (lane_.awaited_content()) return lane_.awaited_content();
  if (const auto wanted = lane_.parking() ? lane_.next_wanted() : std::nullopt) return wanted;
  if (!leads || rests_ || !lane_.has_next_entry() || lane_.has_next()) return std::nullopt;
  return lane_.peek();
}

bool QueuePages::fill_next(bool leads) {
  const std::optional<QueuePosition> position = next_to_fill(leads);
  if (!position) return false;
  assert(page_with(*position));
  Page& page = *page_with(*position);
  if (page.corrupt) {
    std::uint64_t hollow = 0;  // They are reported together, and each leaves when it is needed.
    for (auto at = lane_.next_resident(page.positions.first);
         page.has_hollow && at <= page.positions.last; at = lane_.next_resident(at + 1))
      hollow += lane_.find(at)->is_hollow() ? 1 : 0;
    if (hollow != 0) disk_.lost(hollow, *page.corrupt);
    page.has_hollow = false;
    lane_.find(*position) ? lane_.lose(*position) : lose_shelved(page, *page.corrupt);
    lane_.paged_changed();
    return true;
  }
  if (page.bytes()) {
    fill(page, *page.bytes());
    return true;
  }
  if (page.chunk.has_failed()) return false;
  page.is_to_fill = true;
  if (page.chunk.ask()) disk_.read(page.number, page.chunk.place());
  return false;
}

void QueuePages::fill(Page& page, const Chunk& chunk) {
  ChunkEntry stored;
  for (ChunkReader reader = chunk.read(); reader.next(stored);) {
    MessageLane::Entry* const entry = lane_.find(stored.position);
    if (!entry || !entry->is_hollow()) continue;
    if (MessageRef content = StoredMessage::decode(stored.payload, stored.persistent))
      lane_.fill(*entry, std::move(content));
  }
  if (has_shelved(page)) unshelve(page, chunk);
  hollow_end_ = std::min(hollow_end_, page.positions.first);
  // Other replicas may have supplied only a part of a damaged chunk.
  for (auto at = lane_.next_resident(page.positions.first); at <= page.positions.last;
       at = lane_.next_resident(at + 1)) {
    const MessageLane::Entry& entry = *lane_.find(at);
    if (entry.is_hollow() && entry.state() != MessageLane::State::kLeaving)
      page.corrupt = {StorageErrorCode::kCorrupt, "their chunk lacks them"};
  }
  lane_.paged_changed();
}

ChunkView QueuePages::view_with(QueuePosition position) {
  assert(page_with(position));
  const Page& page = *page_with(position);
  return {.bytes = page.bytes(),
          .place = page.chunk.place(),
          .positions = page.positions,
          .counts = page.counts,
          .delivered = delivered_};
}

}  // namespace coney
