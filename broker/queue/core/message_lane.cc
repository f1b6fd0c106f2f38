#include "broker/queue/core/message_lane.h"

#include <unordered_map>

namespace coney {

void MessageLane::left(const PositionRun& run) {
  for (QueuePosition at = run.first; at != run.end(); ++at) {
    const Entry* entry = messages_.find(at);
    if (!entry) {
      if (is_shelved(at) && !remove_shelved(at, std::nullopt, true))
        parking_->leaving.remove(at, std::nullopt, true);
      continue;
    }
    if (entry->state() == State::kLeaving) {
      --leaving_;
      leaving_bytes_ -= entry->message->size();
    } else if (entry->state() == State::kParked) {
      tracked_ -= unpark(at).tracked() ? 1 : 0;
    } else {
      take_out(*entry);
    }
    if (entry->is_hollow()) uncount_if_hollow(*entry);
    messages_.erase(at);
  }
}

// REQUIRES: it was never delivered here, which nothing is while another replica decides.
void MessageLane::take_out(const Entry& entry) {
  assert(entry.state() == State::kFresh);
  --fresh_;
  ready_bytes_ -= entry.message->body().size();
  resident_bytes_ -= entry.message->size();
  tracked_ -= entry.tracked() ? 1 : 0;
}

void MessageLane::start_over() {
  horizon_ = UINT64_MAX;
  awaited_content_.reset();
  returned_ = {};
  if (parking_) restart_parking();
  keep_places();  // Ranges that were dropped may be back.
  if (!parking_) next_fresh_ = messages_.begin();
  if (is_paged()) next_fresh_ = std::min(next_fresh_, first_paged().first);
  fresh_ = paged_count_;
  ready_bytes_ = paged_bytes_;
  resident_bytes_ = unacked_bytes_ = leaving_ = leaving_bytes_ = tracked_ = 0;
  for (auto at = messages_.next(0); at != messages_.end(); at = messages_.next(at + 1)) {
    Entry& entry = *messages_.find(at);
    tracked_ += entry.tracked() ? 1 : 0;
    if (entry.is_announced()) entry.set_redelivered();
    if (at < next_fresh_) {
      park(at, entry);
      continue;
    }
    entry.set_state(State::kFresh);
    ++fresh_;
    ready_bytes_ += entry.message->body().size();
    resident_bytes_ += entry.message->size();
  }
}

bool MessageLane::claim(QueuePosition position, std::uint32_t holder) {
  Entry* const claimed = messages_.find(position);
  if (!claimed || (is_paged() && position > first_paged().first)) return false;
  if (claimed->state() == State::kParked) {
    set_unacked(unpark(position), holder);
    return true;
  }
  for (; next_fresh_ <= position; ++next_fresh_) {
    next_fresh_ = messages_.next(next_fresh_);
    Entry& entry = *messages_.find(next_fresh_);
    entry.set_state(State::kReturned);
    --fresh_;
    resident_bytes_ -= entry.message->size();
  }
  if (claimed->state() != State::kReturned) return false;  // another has it
  ready_bytes_ -= claimed->message->body().size();
  set_unacked(*claimed, holder);
  return true;
}

void MessageLane::claimed(const std::function<std::uint64_t(QueuePosition)>& turn_of) {
  std::unordered_map<QueuePosition, std::uint64_t> turns;
  for (; !returned_.empty(); returned_.pop()) {
    turns.emplace(returned_.top().position, returned_.top().turn);
  }
  for (auto at = messages_.next(0); at < next_fresh_; at = messages_.next(at + 1)) {
    if (messages_.find(at)->state() != State::kReturned) continue;
    const auto known = turns.find(at);
    returned_.push({known != turns.end() ? known->second : turn_of(at), at});
  }
}

std::optional<std::uint64_t> MessageLane::first_turn_behind(QueuePosition position) {
  QueuePosition at = messages_.next(position + 1);
  while (!parking_ && at < next_fresh_ && messages_.find(at)->state() != State::kReturned) {
    at = messages_.next(at + 1);
  }
  if (at >= next_fresh_) return std::nullopt;
  std::uint64_t first = UINT64_MAX;
  for (const Returned& each : returned_.all()) {
    if (each.position > position) first = std::min(first, each.turn);
  }
  return first == UINT64_MAX ? std::nullopt : std::optional(first);
}

void MessageLane::clear() {
  for (auto at = messages_.next(0); at != messages_.end(); at = messages_.next(at + 1)) {
    messages_.erase(at);
  }
  messages_.keep_no_place();
  paged_.clear();
  parking_.reset();
  departures_.clear();
  returned_ = {};
  arrivals_ = {};
  fresh_ = ready_bytes_ = resident_bytes_ = unacked_bytes_ = tracked_ = leaving_ = leaving_bytes_ =
      0;
  paged_count_ = paged_bytes_ = paged_tracked_ = hollow_ = hollow_bytes_ = 0;
  next_fresh_ = messages_.end();
}

// An idle window goes on at the start of a chunk. Not where positions are what replicas agree on,
// and not while messages are to come back.
void MessageLane::compact() {
  departures_.shrink_to_fit();  // a replicated queue takes them at the end of the turn
  if (!messages_.empty() || messages_.keeps_place() || parking_) return;
  if (two_steps_) {
    messages_.start_at(messages_.end(), messages_.end());
    messages_.keep_no_place();
  } else {
    messages_.compact();
  }
  next_fresh_ = messages_.end();
  returned_ = {};
  timed_ = false;
  paged_.shrink_to_fit();
}

}  // namespace coney
