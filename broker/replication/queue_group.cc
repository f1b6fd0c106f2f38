#include "broker/replication/queue_group.h"

#include <algorithm>
#include <cassert>

namespace coney {

// --- leadership ----------------------------------------------------------------------------------

void QueueGroup::begin_turn(const RaftGroup& group, Milliseconds now) {
  if (term_ != 0 && (!group.leads() || group.term() != term_ || has_stopped_)) stop_leading();
  holds_lease_ = group.holds_lease(now);
  if (!holds_lease_) serve(false);
}

void QueueGroup::end_turn(RaftGroup& group, Milliseconds now) {
  begin_turn(group, now);
  if (term_ == 0 && group.is_established_leader()) begin_to_lead(group.term(), now);
  if (term_ == 0) return;
  if (knows_consumers(now) && holds_lease_) serve(true);
  if (!decided_.wait(now) || entry_) propose_pending(group, now);
}

void QueueGroup::serve(bool may) {
  assert(!may || leads());
  if (std::exchange(serves_, may) != may) queue_.serve(may);
}

void QueueGroup::begin_to_lead(RaftTerm term, Milliseconds now) {
  assert(term != 0 && !leads() && !serves_);
  assert(next_.empty() && !entry_);
  term_ = term;
  last_entry_ = applied_;
  queue_.lead();
  began_to_lead(now);
}

void QueueGroup::stop_leading() {
  assert(leads());
  serve(false);
  term_ = 0;
  next_.clear();
  decided_ = {};
  entry_ = nullptr;
  stopped_leading();
  queue_.follow();
}

void QueueGroup::propose_pending(RaftGroup& group, Milliseconds now) {
  assert(leads());
  for (;;) {
    if (!entry_ && !decided_.empty()) entry_ = decided_.take();
    if (!entry_) return;
    const std::optional<RaftIndex> index = group.submit(entry_, now);
    // Leadership is being transferred. If that fails, the entry is submitted later.
    if (!index) return;
    assert(*index > last_entry_);
    last_entry_ = *index;
    entry_ = nullptr;
  }
}

QueuePosition& QueueGroup::next_position(QueueLevel level) {
  assert(leads());
  auto next = next_.find(level);
  if (next == next_.end())
    next = next_.emplace(level, std::max(queue_.end(level), lowest_free_[level])).first;
  return next->second;
}

QueuePosition QueueGroup::publish(QueueLevel level, PublishOperation publish) {
  QueuePosition& next = next_position(level);
  publish.position = next + publish.facts.further;
  next = publish.position + 1;
  log(publish);
  return publish.position;
}

void QueueGroup::skip_past(QueuePosition delivered) {
  QueuePosition& lowest = lowest_free_[level_of(delivered)];
  lowest = std::max(lowest, delivered + 1);
  const auto next = next_.find(level_of(delivered));
  if (next != next_.end()) next->second = std::max(next->second, lowest);
}

// --- committed entries ---------------------------------------------------------------------------

void QueueGroup::apply(RaftIndex index, const RaftEntry& entry) {
  if (has_stopped_) return;
  // A paused leader can learn of its successor and of the successor's entries in the same turn.
  if (leads() && entry.term > term_) stop_leading();
  applied_ = index;
  queue_.enter_term(entry.term);
  if (entry.kind != RaftEntry::Kind::kOperations) return;
  OperationReader reader(*entry.payload);
  while (const QueueOperation* operation = reader.next()) {
    if (const auto* refused = std::get_if<RefuseOperation>(operation))
      note(refused->origin, false, std::nullopt);
    if (const auto* accepted = std::get_if<AcceptOperation>(operation))
      note(accepted->origin, true, std::nullopt);
    if (const auto* publish = std::get_if<PublishOperation>(operation))
      note(publish->origin, true, publish->position);
    queue_.apply(*operation);
    if (has_stopped_) return;
  }
}

void QueueGroup::note(const PublishOrigin& origin, bool is_accepted,
                      std::optional<QueuePosition> stored) {
  using Outcome = PublishSessions::Outcome;
  if (origin.sequence == 0) return;  // The publish has no proxy that would resend it.
  sessions_.note(origin, is_accepted ? Outcome::kStored : Outcome::kRefused);
  noted(origin, is_accepted, stored);
}

Payload QueueGroup::state() const {
  std::string bytes;
  sessions_.append_to(bytes);
  bytes += queue_.snapshot();
  return std::make_shared<const std::string>(std::move(bytes));
}

void QueueGroup::restore(const Payload& state) {
  encoding::Cursor bytes(state ? std::string_view(*state) : std::string_view("\0", 1));
  sessions_ = PublishSessions::read(bytes);
  queue_.restore(bytes.bytes(bytes.left()));
}

}  // namespace coney
