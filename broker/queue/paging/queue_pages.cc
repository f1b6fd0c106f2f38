#include "broker/queue/paging/queue_pages.h"

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/queue/paging/space_tally.h"

namespace coney {
namespace {

constexpr std::uint64_t kNear = 2 * kChunkTargetMessages;  // positions until it is needed
constexpr int kReadsAtOnce = 4;

// The ranges of `known` ascend.
void raise_counts(std::vector<CountedRange>& known, const CountedRange& raised) {
  const auto first = std::ranges::partition_point(known, [&](const CountedRange& each) {
    return each.positions.last < raised.positions.first;
  });
  PositionCounts merged;
  merged.raise(raised.positions, raised.counts);
  auto end = first;
  for (; end != known.end() && end->positions.first <= raised.positions.last; ++end)
    merged.raise(end->positions, end->counts);
  const std::vector<CountedRange> parts = merged.in({0, UINT64_MAX});
  known.insert(known.erase(first, end), parts.begin(), parts.end());
}

}  // namespace

void QueuePages::release_all() {
  for (Page& page : chunks_) page.chunk.release();
  chunks_.clear();
  departing_.clear();
  hollow_end_ = 0;
}

// ---- finding ----

QueuePages::Chunks::Iterator QueuePages::find(ChunkNumber number) {
  const auto measured = at_or_behind(next_measured_);  // It can be far from the head.
  if (measured != chunks_.end() && measured->number == number) return measured;
  return std::find_if(chunks_.begin(), chunks_.end(),
                      [number](const Page& page) { return page.number == number; });
}

QueuePages::Chunks::Iterator QueuePages::at_or_behind(QueuePosition position) {
  return std::lower_bound(
      chunks_.begin(), chunks_.end(), position,
      [](const Page& page, QueuePosition at) { return page.positions.last < at; });
}

QueuePages::Page* QueuePages::page_with(QueuePosition position) {
  const auto at = at_or_behind(position);
  return at != chunks_.end() && at->positions.first <= position ? &*at : nullptr;
}

std::optional<PositionRange> QueuePages::positions_of(ChunkNumber number) {
  const auto at = find(number);
  return at == chunks_.end() ? std::nullopt : std::optional(at->positions);
}

bool QueuePages::is_lost(QueuePosition position) {
  const Page* page = page_with(position);
  return page && page->corrupt;
}

// REQUIRES: lane_.is_paged().
QueuePages::Page& QueuePages::first_paged() {
  assert(lane_.is_paged());
  return *at_or_behind(lane_.first_paged().first);
}

QueuePages::Page& QueuePages::add(Chunk chunk) {
  const ChunkHeader header = chunk.header();
  Page page{ChunkNumber{++last_number_},
            QueueChunk(std::make_shared<const Chunk>(std::move(chunk))), header.positions,
            header.count, header.count};
  page.has_transient = header.left_out != 0;
  Page& added = *chunks_.insert(at_or_behind(header.positions.first), std::move(page));
  disk_.write(added.number, added.chunk.bytes());
  return added;
}

// ---- out of memory ----

void QueuePages::page_out(std::uint64_t keep) {
  const auto from = lane_.first_to_page_out(keep);
  if (!from || *from >= keep_from_ || *from < needed_end_) return;
  page_out_from(*from);
}

// Pages out the rest of the chunk with this message, which it writes if there is none.
QueuePages::Page& QueuePages::page_out_from(QueuePosition from) {
  Page* const known = page_with(from);
  if (known) note_counts(*known, from);
  Page& page = known ? *known : write_rest(from);
  assert(!page.paged_from || from < *page.paged_from);
  note_holes(page, from);
  lane_.page_out(from, page.positions.last);
  page.paged_from = from;
  page.paged_count = lane_.paged_at_or_behind(from)->count;
  hollow_end_ = std::min(hollow_end_, from);
  return page;
}

// Under another leader, the messages may have been returned since their chunk was written.
void QueuePages::note_counts(Page& page, QueuePosition from) {
  std::vector<CountedRange> counts;
  lane_.visit(from, [&](const ResidentMessage& each) {
    if (each.position > page.positions.last) return false;
    if (each.facts.counts == DeliveryCounts{} &&
        (!each.facts.redelivered || each.position < delivered_))
      return true;
    if (counts.empty() || counts.back().positions.last + 1 != each.position ||
        counts.back().counts != each.facts.counts)
      counts.push_back({{each.position, 0}, each.facts.counts});
    counts.back().positions.last = each.position;
    return true;
  });
  for (const CountedRange& each : counts) raise_counts(page.counts, each);
}

// A follower's messages leave in the order in which the leader's consumers settle them. Those that
// have left must not come back with the chunk, nor be counted when they are named again.
void QueuePages::note_holes(Page& page, QueuePosition from) {
  std::vector<PositionRange> lives;
  const auto add = [&lives](QueuePosition first, QueuePosition last) {
    if (lives.empty() || lives.back().last + 1 != first) lives.push_back({first, 0});
    lives.back().last = last;
  };
  if (page.positions.first < from) add(page.positions.first, from - 1);
  lane_.visit(from, [&](const ResidentMessage& each) {
    if (each.position > page.positions.last) return false;
    add(each.position, each.position);
    return true;
  });
  for (const PositionRange& range : page.lives.empty() ? std::vector{page.positions} : page.lives) {
    if (page.paged_from && range.last >= *page.paged_from)
      add(std::max(range.first, *page.paged_from), range.last);
  }
  if (lives != std::vector{page.positions}) page.lives = std::move(lives);
}

// A chunk of what stands from there on, up to the next one that there is.
QueuePages::Page& QueuePages::write_rest(QueuePosition from, QueuePosition end) {
  const auto next = at_or_behind(from);
  QueuePosition limit =
      std::min({keep_from_, end, next == chunks_.end() ? UINT64_MAX : next->positions.first});
  // A hole in a chunk says that its message has left for good.
  for (const PositionRun& run : departing_) {
    if (run.first > from) limit = std::min(limit, run.first);
  }
  ChunkBuilder builder;
  lane_.visit(from, [&](const ResidentMessage& each) {
    if (each.position >= limit) return false;
    const StoredMessage stored(*each.message);
    const std::size_t size = stored.prefix().size() + stored.data().size();
    if (!builder.has_room_for(size)) return false;
    builder.add(each.position, each.message->persistent(), each.facts, stored.prefix(),
                stored.data(), !each.tracked);
    return true;
  });
  const auto stream = builder.all_left_out() ? SegmentStream::kSpill : SegmentStream::kDurable;
  return add(builder.finish(id_, stream));
}

// ---- back into memory ----

// What does not fit into the window would be paged out again before it is delivered.
void QueuePages::take_window(std::uint64_t window) {
  enough_ahead_ = std::clamp<std::uint64_t>(window / 2, 1, kMostAhead);
}

bool QueuePages::needs_next_page() const {
  if (!lane_.is_paged()) return false;
  const QueuePosition first = lane_.first_paged().first;
  if (first < needed_end_) return true;
  return !rests_ && first - lane_.next_fresh() < kNear && ahead_bytes_ < enough_ahead_;
}

bool QueuePages::read_up_to(QueuePosition position) {
  const auto is_there = [&] { return !lane_.is_paged() || position < lane_.first_paged().first; };
  needed_end_ = std::max(needed_end_, position + 1);
  if (!is_there()) read_ahead();
  return is_there();
}

void QueuePages::read_ahead() {
  // Consumers may take all that is put back, and no acknowledgement need follow.
  for (QueuePosition seen = UINT64_MAX; seen != lane_.next_fresh();) {
    seen = lane_.next_fresh();
    const bool stalled = lane_.ready_count() != 0 && !lane_.has_next_entry();
    // What was put back is gone when nothing is left to deliver: delivered, or paged out again.
    while (!ahead_.empty() && (stalled || ahead_.front().first < lane_.next_fresh())) {
      ahead_bytes_ -= ahead_.front().second;
      ahead_.pop_front();
    }
    take_what_is_there();
  }
  if (!needs_next_page() || first_paged().is_too_new) return;
  auto at = at_or_behind(lane_.first_paged().first);
  std::uint64_t bytes = 0;
  for (int n = 0; n != kReadsAtOnce && bytes < enough_ahead_ && at != chunks_.end(); ++n, ++at) {
    bytes += at->chunk.place().length;
    if (!at->paged_from || at->bytes() || at->chunk.has_failed() || at->corrupt) continue;
    if (at->chunk.ask()) disk_.read(at->number, at->chunk.place());
  }
}

// In order: a chunk that is there waits for those in front of it.
void QueuePages::take_what_is_there() {
  while (needs_next_page()) {
    Page& page = first_paged();
    if (page.corrupt) {
      give_up(page);
      continue;
    }
    if (!page.bytes() || page.is_too_new) return;
    const QueueChunk::Bytes chunk = page.bytes();
    page.arrived = nullptr;
    if (stops_at_newer_message(page, *chunk)) return;
    put_back(page, *chunk);
  }
}

// Only a chunk from before the restart can come from another program.
bool QueuePages::stops_at_newer_message(Page& page, const Chunk& chunk) {
  if (!page.restored) return false;
  ChunkEntry entry;
  for (ChunkReader reader = chunk.read(); reader.next(entry);) {
    if (!StoredMessage::is_of_later_version(entry.payload) || !is_wanted(page, entry)) continue;
    page.is_too_new = true;
    disk_.stopped_at(entry.position, entry.payload);
    return true;
  }
  return false;
}

bool QueuePages::is_wanted(const Page& page, const ChunkEntry& entry) const {
  if (entry.position < *page.paged_from || (page.restored && entry.left_out)) return false;
  return is_in(page.lives, entry.position);
}

// As the log or the time before the restart has changed them.
MessageFacts QueuePages::facts_of(const Page& page, const ChunkEntry& entry) const {
  return newest_facts(entry, page.counts, delivered_);
}

void QueuePages::put_back(Page& page, const Chunk& chunk) {
  const std::uint64_t resident = page.live - page.paged_count;
  std::uint64_t count = 0, unreadable = 0;
  const bool durable = chunk.header().stream == SegmentStream::kDurable;
  ChunkEntry entry;
  for (ChunkReader reader = chunk.read(); reader.next(entry);) {
    if (!is_wanted(page, entry)) continue;
    MessageRef message = StoredMessage::decode(entry.payload, entry.persistent);
    if (!message) {
      ++unreadable;
      lane_.departures().push_back({entry.position, 1});
      continue;
    }
    ++count;
    lane_.put_back(entry.position, std::move(message), facts_of(page, entry),
                   durable && !entry.left_out, true);
  }
  if (unreadable != 0) {
    disk_.lost(unreadable, {StorageErrorCode::kCorrupt, "messages of an unknown form"});
  }
  page.live = resident + count + unreadable;
  page.paged_from.reset();
  page.paged_count = 0;
  page.is_estimated = false;
  ahead_.push_back({page.positions.last, chunk.bytes().size()});
  ahead_bytes_ += chunk.bytes().size();
  if (page.live == 0) shrink(find(page.number), 0);
  lane_.paged_in();
}

// What was read is damaged: the rest of the queue goes on without it.
void QueuePages::give_up(Page& page) {
  disk_.lost(page.paged_count, *page.corrupt);
  page.corrupt.reset();
  page.is_given_up = true;
  lane_.give_up_first_paged();  // heard of by departed()
}

// ---- answers ----

void QueuePages::written(ChunkNumber number, StorageResult<ChunkRef> place) {
  const auto at = find(number);
  if (at == chunks_.end()) {  // nobody needs it any more
    if (!place) return;
    leave_behind(place->file);
    LiveChunk(*place).release_rest();
    return;
  }
  // Those that left since the copy was made are still counted in it.
  if (const QueueChunk::File first = at->chunk.old_file(); at->chunk.written(place)) {
    leave_behind(first);
    at->count = at->copied;
    at->has_transient = at->copy_has_transient;
  }
  shrink(at, 0);
}

void QueuePages::read(ChunkNumber number, StorageResult<std::shared_ptr<const Chunk>> chunk) {
  const auto at = find(number);
  if (at == chunks_.end()) return;
  const QueueChunk::Read read = at->chunk.read();
  if (read.moves && chunk) write_copy(*at, **chunk);
  if (chunk) at->corrupt.reset();
  if (!chunk && chunk.error().code == StorageErrorCode::kCorrupt &&
      (at->has_hollow || at->is_to_fill))
    at->corrupt = chunk.error();
  if (std::exchange(at->is_to_fill, false) && !at->corrupt)
    chunk ? fill(*at, **chunk) : at->chunk.fail();
  // The chunk is not kept. If its messages are needed soon, read_ahead() asks for it again.
  if (read.wanted && needs_measuring(*at)) return measure(*at, chunk);
  if (!chunk && chunk.error().code == StorageErrorCode::kCorrupt) {
    at->has_transient = false;
    if (at->paged_from && !at->arrived) at->corrupt = chunk.error();
    return;
  }
  // What was read to be moved is not kept: it may not be needed for long.
  if (!read.wanted || !at->paged_from) return;
  if (rests_ && at->positions.first >= needed_end_) return;
  if (chunk) {
    at->arrived = std::move(*chunk);
  } else {
    at->chunk.fail();
  }
}

// What could not be read is asked for again when it is near.
void QueuePages::retry() {
  for (Page& page : chunks_) {
    if (!page.chunk.retry()) continue;
    if (page.is_estimated) note_estimate(page);
    if (!page.chunk.place()) disk_.write(page.number, page.chunk.bytes());
  }
}

// ---- what others are told ----

std::optional<ChunkView> QueuePages::view(const PagedRange& range) {
  assert(at_or_behind(range.first) != chunks_.end());
  const Page& page = *at_or_behind(range.first);
  if (page.corrupt) return std::nullopt;
  return ChunkView{.bytes = page.bytes(),
                   .place = page.chunk.place(),
                   .positions = {range.first, range.last},
                   .restored = page.restored,
                   .lives = page.lives,
                   .counts = page.counts,
                   .delivered = delivered_};
}

QueueSpace QueuePages::space(QueueId queue) const {
  SpaceTally tally;
  for (const Page& page : chunks_) page.chunk.add_to(tally);
  return tally.total(queue, chunks_.size());
}

bool QueuePages::has_gaps() {
  std::erase_if(left_behind_, [](const auto& file) { return file.expired(); });
  return !left_behind_.empty() || std::any_of(chunks_.begin(), chunks_.end(), [](const Page& page) {
    // What left before it moved is still in the old place.
    return page.live != page.count || !page.lives.empty() || page.chunk.old_file();
  });
}

std::vector<CountedRange> QueuePages::counts() {
  std::vector<CountedRange> all;
  for (const Page& page : chunks_) {
    if (page.paged_from || has_shelved(page))
      all.insert(all.end(), page.counts.begin(), page.counts.end());
  }
  bool follows = false;
  lane_.visit(0, [&](const ResidentMessage& each) {
    const DeliveryCounts counts = each.facts.counts;
    // The delivery mark does not cover the messages that were delivered out of order.
    const bool is_flagged =
        lane_.find(each.position)->is_announced() ||
        (each.facts.redelivered && each.position >= std::max(delivered_, lane_.ordered_end()));
    if (!each.tracked || !each.stored || (counts == DeliveryCounts{} && !is_flagged)) return true;
    follows =
        follows && all.back().positions.last + 1 == each.position && all.back().counts == counts;
    if (follows) {
      ++all.back().positions.last;
    } else {
      all.push_back({{each.position, each.position}, counts});
    }
    follows = true;
    return true;
  });
  return all;
}

// ---- what others have found ----

void QueuePages::returned(const PositionRun& run, DeliveryCounts counts) {
  for (auto at = at_or_behind(run.first); at != chunks_.end() && at->positions.first < run.end();
       ++at) {
    if (!at->paged_from && !has_shelved(*at)) continue;
    const PositionRange part{std::max(run.first, at->positions.first),
                             std::min(run.end() - 1, at->positions.last)};
    raise_counts(at->counts, {part, counts});
  }
}

void QueuePages::restore(RecoveredChunk chunk, QueuePosition delivered) {
  assert(at_or_behind(chunk.positions.first) == chunks_.end());
  delivered_ = delivered;
  Page page{ChunkNumber{++last_number_}, QueueChunk(std::move(chunk.place)), chunk.positions,
            chunk.written, chunk.count};
  page.paged_count = chunk.count;
  page.lives = std::move(chunk.lives);
  page.counts = std::move(chunk.counts);
  page.paged_from = page.positions.first;
  page.restored = true;
  restore_paged(page, page.chunk.place().length);
  chunks_.push_back(std::move(page));
  shrink(std::prev(chunks_.end()), 0);
}

void QueuePages::restore_left_behind(const std::shared_ptr<SegmentFile>& file) {
  left_behind_.push_back(file);
}

}  // namespace coney
