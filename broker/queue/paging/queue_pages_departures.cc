// Keeps track of the messages that have left their chunks, and of those that remain.

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/queue/paging/queue_pages.h"

namespace coney {
namespace {

std::vector<PositionRange> united(std::vector<PositionRange> ranges) {
  std::ranges::sort(ranges, {}, &PositionRange::first);
  std::vector<PositionRange> all;
  for (const PositionRange& range : ranges) {
    if (!all.empty() && range.first <= all.back().last + 1) {
      all.back().last = std::max(all.back().last, range.last);
    } else {
      all.push_back(range);
    }
  }
  return all;
}

// `gone` ascends.
std::vector<PositionRange> without(const std::vector<PositionRange>& ranges,
                                   const std::vector<QueuePosition>& gone) {
  std::vector<PositionRange> left;
  auto next = gone.begin();
  for (PositionRange range : ranges) {
    next = std::lower_bound(next, gone.end(), range.first);
    for (; next != gone.end() && *next <= range.last; ++next) {
      if (range.first < *next) left.push_back({range.first, *next - 1});
      range.first = *next + 1;
    }
    if (range.first <= range.last) left.push_back(range);
  }
  return left;
}

bool is_in_runs(const std::vector<PositionRun>& runs, QueuePosition position) {
  return std::ranges::any_of(runs, [position](const PositionRun& run) {
    return run.first <= position && position < run.end();
  });
}

void add_to(std::vector<PositionRun>& runs, QueuePosition position) {
  if (!runs.empty() && runs.back().end() == position) {
    ++runs.back().count;
  } else {
    runs.push_back({position, 1});
  }
}

}  // namespace

// ---- leaving ----

void QueuePages::departed(const PositionRun& run) {
  std::erase(departing_, run);
  for (auto at = at_or_behind(run.first); at != chunks_.end() && at->positions.first < run.end();) {
    QueuePosition first = std::max(run.first, at->positions.first);
    QueuePosition end = std::min(run.end(), at->positions.last + 1);
    std::uint64_t left = 0;
    if (at->paged_from && run.first <= *at->paged_from && run.end() > at->positions.last) {
      // as a whole: it was dropped
      left = at->paged_count;
      end = *at->paged_from;
      at->paged_from.reset();
      at->paged_count = 0;
    }
    if (first < end) left += end - first;
    at = shrink(at, left);
  }
}

void QueuePages::left_group(const PositionRun& run) {
  if (!departing_.empty()) end_departures(run);
  std::vector<ReadyMessage> paged;  // Another replica has let these go.
  for (QueuePosition at = run.first; at != run.end();) {
    const PagedRange* range = lane_.paged_at_or_behind(at);
    const QueuePosition next = range ? std::clamp(range->first, at, run.end()) : run.end();
    if (next != at) {
      left_memory({at, next - at});
      at = next;
    } else {
      for (const auto end = std::min(range->last + 1, run.end()); at != end; ++at)
        paged.push_back({at, 0, true});
    }
  }
  if (!paged.empty()) remove(paged);
}

// A leader commits its own runs as they are. A follower's runs are messages that it has lost, and
// the leader settles those in other pieces.
void QueuePages::end_departures(const PositionRun& committed) {
  const auto overlaps = [&committed](const PositionRun& run) {
    return run.first < committed.end() && committed.first < run.end();
  };
  std::vector<PositionRun> ended;
  if (std::ranges::find(departing_, committed) != departing_.end()) {
    ended = {committed};
  } else {
    std::ranges::copy_if(departing_, std::back_inserter(ended), overlaps);
  }
  for (const PositionRun& run : ended) {
    lane_.left(run);
    departed(run);
  }
}

// REQUIRES: the lane has none of these messages paged out.
void QueuePages::left_memory(const PositionRun& run) {
  if (chunks_.empty()) return lane_.left(run);
  for (QueuePosition at = run.first; at != run.end();) {
    PositionRun present{at, 0};
    for (; at != run.end() && lane_.has(at); ++at) ++present.count;
    if (present.count == 0) {
      ++at;
      continue;
    }
    lane_.left(present);
    departed(present);
  }
}

bool QueuePages::is_paged_out(const Page& page, QueuePosition position) const {
  return page.paged_from && position >= *page.paged_from && is_in(page.lives, position);
}

bool QueuePages::is_paged_out(QueuePosition position) {
  const Page* page = page_with(position);
  return page && (is_paged_out(*page, position) || lane_.is_shelved(position));
}

// Returns the chunk whose paged range the run begins with, or else null.
QueuePages::Page* QueuePages::dropped_page(const PositionRun& departing) {
  Page* const page = page_with(departing.first);
  return page && page->paged_from == departing.first ? page : nullptr;
}

std::optional<PagedRange> QueuePages::dropped_at_or_behind(QueuePosition position) {
  std::optional<PagedRange> first;
  for (const PositionRun& run : departing_) {
    if (run.end() <= position || (first && first->first < run.first)) continue;
    const Page* const page = dropped_page(run);
    if (page && !page->is_given_up && page->positions.last >= position)
      first = PagedRange{run.first, page->positions.last, page->paged_count};
  }
  return first;
}

std::vector<PositionRun> QueuePages::take_back_departures() {
  std::vector<PositionRun> gone;
  for (const PositionRun& run : std::exchange(departing_, {})) {
    QueuePosition at = run.first;
    if (Page* const page = dropped_page(run)) {
      restore_paged(*page,
                    page->bytes() ? page->bytes()->bytes().size() : page->chunk.place().length);
      page->is_given_up = false;
      at = page->positions.last + 1;
    }
    for (; at < run.end(); ++at) {
      if (!lane_.has(at)) add_to(gone, at);
    }
  }
  for (const PositionRun& run : gone) departed(run);
  return gone;
}

std::vector<PositionRun> QueuePages::remove(const std::vector<ReadyMessage>& messages) {
  std::vector<PositionRun> removed;
  bool next_may_differ = false;
  for (auto each = messages.begin(); each != messages.end();) {
    const auto at = at_or_behind(each->position);
    if (at == chunks_.end()) break;
    std::vector<QueuePosition> gone;
    std::uint64_t paged = 0;
    for (; each != messages.end() && each->position <= at->positions.last; ++each) {
      if (is_in_runs(departing_, each->position)) continue;  // The lane has dropped it already.
      if (is_paged_out(*at, each->position)) {
        next_may_differ = lane_.remove_paged(*each) || next_may_differ;
        if (each->body_bytes == 0) note_estimate(*at);
        add_to(removed, each->position);
        ++paged;
      } else if (each->position < at->positions.first || lane_.has(each->position)) {
        continue;
      }
      gone.push_back(each->position);
    }
    if (gone.empty()) continue;
    if (at->lives.empty()) at->lives = {at->positions};
    at->lives = without(at->lives, gone);
    std::erase_if(at->counts, [&gone](const CountedRange& range) {
      const auto [first, last] = range.positions;
      if (first < gone.front() || last > gone.back()) return false;
      const auto covered =
          std::ranges::upper_bound(gone, last) - std::ranges::lower_bound(gone, first);
      return std::cmp_equal(covered, last - first + 1);
    });
    at->paged_count -= paged;
    if (at->paged_count == 0) at->paged_from.reset();
    shrink(at, paged);
  }
  if (next_may_differ) lane_.paged_changed();
  return removed;
}

// Fewer messages live in a chunk; without any it goes. Returns the next one.
QueuePages::Chunks::Iterator QueuePages::shrink(Chunks::Iterator at, std::uint64_t messages) {
  at->live -= std::min(messages, at->live);
  if (at->live == 0) {
    leave_behind(at->chunk.place().file);
    leave_behind(at->chunk.old_file());
    at->chunk.release();
    return chunks_.erase(at);
  }
  at->chunk.shrink(at->live, at->count);
  return std::next(at);
}

// While the file is there a restart would find the chunk in it.
void QueuePages::leave_behind(const QueueChunk::File& file) {
  if (!file || file->stream() != SegmentStream::kDurable) return;
  if (!left_behind_.empty() && left_behind_.back().lock() == file) return;
  left_behind_.push_back(file);
}

// ---- remaining ----

bool QueuePages::lives(const Page& page, const ChunkEntry& entry) {
  if (page.paged_from && entry.position >= *page.paged_from) return is_wanted(page, entry);
  return lane_.has_stored(entry.position) || lane_.is_shelved(entry.position) ||
         is_in_runs(departing_, entry.position);
}

std::vector<PositionRange> QueuePages::live_positions() {
  std::vector<PositionRange> ranges = positions();
  if (departing_.empty()) return ranges;
  for (const PositionRun& run : departing_) ranges.push_back({run.first, run.end() - 1});
  return united(std::move(ranges));  // What was dropped while it was paged out is among both.
}

// Those that are in the queue.
std::vector<PositionRange> QueuePages::positions() {
  std::vector<PositionRange> ranges;
  auto add = [&ranges](PositionRange range) {
    if (!ranges.empty() && ranges.back().last + 1 == range.first) {
      ranges.back().last = range.last;
    } else {
      ranges.push_back(range);
    }
  };
  auto add_paged = [&add](const Page& page) {
    if (page.lives.empty()) return add({*page.paged_from, page.positions.last});
    for (const PositionRange& range : page.lives) {
      if (range.last >= *page.paged_from)
        add({std::max(range.first, *page.paged_from), range.last});
    }
  };
  auto paged = chunks_.begin();
  auto add_paged_before = [&](QueuePosition position) {
    for (; paged != chunks_.end(); ++paged) {
      if (!paged->paged_from) continue;
      if (*paged->paged_from >= position) return;
      add_paged(*paged);
    }
  };
  lane_.visit(0, [&](const ResidentMessage& each) {
    if (!each.tracked && !each.stored) return true;
    add_paged_before(each.position);
    add({each.position, each.position});
    return true;
  });
  add_paged_before(UINT64_MAX);
  if (!lane_.parking()) return ranges;
  lane_.parking()->shelves.positions().for_each_run(add);
  lane_.parking()->leaving.positions().for_each_run(add);
  return united(std::move(ranges));
}

}  // namespace coney
