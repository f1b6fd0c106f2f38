#include <cassert>

#include "broker/queue/core/message_lane.h"

// Messages that wait on disk, and what a restart brings back.

namespace coney {

std::optional<QueuePosition> MessageLane::first_to_page_out(std::uint64_t keep) {
  QueuePosition at = next_fresh_;
  if (!paged_.empty()) {
    at = messages_.next(paged_.back().last + 1);
  } else {
    std::uint64_t kept = 0;
    const QueuePosition next = at = messages_.next(at);
    for (; at != messages_.end(); at = messages_.next(at + 1)) {
      kept += messages_.find(at)->message->size();
      if (kept > keep && at != next) break;
    }
  }
  return at == messages_.end() ? std::nullopt : std::optional(at);
}

void MessageLane::mark_stored(QueuePosition position) {
  if (Entry* entry = messages_.find(position)) entry->set_stored();
}

bool MessageLane::has_stored(QueuePosition position) {
  const Entry* entry = messages_.find(position);
  return entry && entry->stored();
}

void MessageLane::page_out(QueuePosition first, QueuePosition last) {
  const bool is_in_front = paged_.empty() || first < paged_.front().first;
  assert(next_fresh_ <= first && first <= last);
  PagedRange range{first, last};
  // The places are kept before anything goes, or the window would move on.
  if (is_in_front) messages_.keep_place(first);
  for (auto at = messages_.next(first); at <= last && at != messages_.end();
       at = messages_.next(at + 1)) {
    const Entry& entry = *messages_.find(at);
    ++range.count;
    range.body_bytes += entry.message->body().size();
    range.tracked += entry.tracked() ? 1 : 0;
    resident_bytes_ -= entry.message->size();
    uncount_if_hollow(entry);
    messages_.erase(at);
  }
  tracked_ -= range.tracked;
  add_paged(range);
}

void MessageLane::add_paged(const PagedRange& range) {
  const auto at =
      std::partition_point(paged_.begin(), paged_.end(),
                           [&range](const PagedRange& each) { return each.last < range.last; });
  if (at == paged_.end() || at->last != range.last) {
    paged_.insert(at, range);
  } else {
    *at = {range.first, range.last, at->count + range.count, at->body_bytes + range.body_bytes,
           at->tracked + range.tracked};
  }
  paged_count_ += range.count;
  paged_bytes_ += range.body_bytes;
  paged_tracked_ += range.tracked;
}

PagedRange MessageLane::take_first_paged() {
  const PagedRange range = paged_.front();
  paged_.pop_front();
  paged_count_ -= range.count;
  paged_bytes_ -= range.body_bytes;
  paged_tracked_ -= range.tracked;
  return range;
}

void MessageLane::put_back(QueuePosition position, MessageRef message, const MessageFacts& facts,
                           bool tracked, bool stored) {
  owner_.lane_has_read(*message);
  ready_bytes_ += message->body().size();
  resident_bytes_ += message->size();
  tracked_ += tracked ? 1 : 0;
  timed_ = timed_ || facts.time != 0;
  ++fresh_;
  ++appended_;
  appended_envelopes_ += message->size() - message->body().size();
  Entry entry(std::move(message), facts, tracked);
  if (stored) entry.set_stored();
  messages_.insert(position, std::move(entry));
}

void MessageLane::paged_in() {
  const PagedRange range = take_first_paged();
  fresh_ -= range.count;  // put_back has counted them
  ready_bytes_ -= range.body_bytes;
  keep_places();
  owner_.lane_has_more();
}

void MessageLane::drop_first_paged() {
  assert(is_paged());
  const PagedRange range = take_first_paged();
  fresh_ -= range.count;
  ready_bytes_ -= range.body_bytes;
  departures_.push_back({range.first, range.last - range.first + 1});
  keep_places();
}

void MessageLane::keep_places() {
  if (paged_.empty()) {
    messages_.keep_no_place();
  } else {
    messages_.keep_place(paged_.front().first);
  }
}

// ---- hollow messages ----

bool MessageLane::is_next_hollow() {
  return find(peek())->is_hollow();
}

void MessageLane::hollow_out(Entry& entry) {
  assert(entry.stored() && !entry.is_hollow());
  assert(entry.state() != State::kLeaving && (two_steps_ || entry.state() != State::kFresh));
  ++hollow_;
  hollow_bytes_ += entry.message->body().size();
  const std::uint64_t size = entry.message->size();
  entry.message = MessageBuilder::stand_in_for(*entry.message);
  if (entry.state() == State::kFresh) resident_bytes_ -= size - entry.message->size();
  if (entry.state() == State::kParked) parking_->memory -= size - entry.message->size();
  entry.toggle_hollow();
}

void MessageLane::uncount_if_hollow(const Entry& entry) {
  if (!entry.is_hollow()) return;
  --hollow_;
  hollow_bytes_ -= entry.message->body().size();
}

void MessageLane::fill(Entry& entry, MessageRef content) {
  assert(entry.is_hollow() && entry.message->body().size() == content->body().size());
  uncount_if_hollow(entry);
  const std::uint64_t growth = content->size() - entry.message->size();
  if (entry.state() == State::kFresh) resident_bytes_ += growth;
  if (entry.state() == State::kLeaving) leaving_bytes_ += growth;
  if (entry.state() == State::kParked) parking_->memory += growth;
  entry.message = std::move(content);
  entry.toggle_hollow();
}

void MessageLane::lose(QueuePosition position) {
  assert(is_shelved(position) || find(position)->is_hollow());
  if (parking_) parking_->wanted.erase(position);
  if (position == awaited_content_) return erase(position, *find(position));
  remove_ready({{.position = position}});
  owner_.lane_has_lost(*this, position);
}

// ---- a restart ----

void MessageLane::restore(QueuePosition begin, QueuePosition end) {
  assert(messages_.empty() && !is_paged() && begin <= end);
  messages_.start_at(begin, end);
  next_fresh_ = begin;
  if (parking_) parking_->ordered_end = begin;
}

void MessageLane::resize_paged(QueuePosition last, std::uint64_t body_bytes) {
  const auto range = std::lower_bound(
      paged_.begin(), paged_.end(), last,
      [](const PagedRange& each, QueuePosition wanted) { return each.last < wanted; });
  if (range == paged_.end() || range->last != last) return;
  paged_bytes_ = paged_bytes_ - range->body_bytes + body_bytes;
  ready_bytes_ = ready_bytes_ - range->body_bytes + body_bytes;
  range->body_bytes = body_bytes;
}

void MessageLane::restore_paged(const PagedRange& range) {
  add_paged(range);
  fresh_ += range.count;
  ready_bytes_ += range.body_bytes;
}

void MessageLane::restored() {
  keep_places();
  owner_.lane_has_more();
}

}  // namespace coney
