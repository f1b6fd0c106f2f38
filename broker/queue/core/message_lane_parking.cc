// Messages that are passed over, and are taken later in any order.

#include "broker/queue/core/message_lane.h"

namespace coney {

void MessageLane::begin_parking() {
  if (parking_) return;
  parking_ = std::make_unique<Parking>();
  parking_->ordered_end = next_fresh_;
}

void MessageLane::end_parking() {
  if (parking_ && parking_->parked.empty() && parking_->leaving.positions().empty())
    parking_.reset();
}

// Shelved messages cannot become fresh again, so the next leader here finds them parked.
void MessageLane::restart_parking() {
  const std::unique_ptr<Parking> before = std::move(parking_);
  before->shelves.merge(before->leaving);
  if (before->shelves.positions().empty()) return;
  begin_parking();
  parking_->shelves = std::move(before->shelves);
  parking_->parked = parking_->shelves.positions();
  parking_->ordered_end = before->ordered_end;
}

std::optional<QueuePosition> MessageLane::park_next() {
  if (!has_next_fresh()) return std::nullopt;
  Entry& entry = *find(next_fresh_);
  --fresh_;
  resident_bytes_ -= entry.message->size();
  ready_bytes_ -= entry.message->body().size();
  park(next_fresh_, entry);
  return next_fresh_++;
}

void MessageLane::park(QueuePosition place, Entry& entry) {
  entry.set_state(State::kParked);
  parking_->parked.insert(place);
  parking_->body_bytes += entry.message->body().size();
  parking_->memory += entry.message->size();
}

MessageLane::Entry& MessageLane::unpark(QueuePosition place) {
  Entry& entry = *find(place);
  assert(entry.state() == State::kParked);
  parking_->parked.erase(place);
  parking_->body_bytes -= entry.message->body().size();
  parking_->memory -= entry.message->size();
  return entry;
}

void MessageLane::drop_parked() {
  for (auto at = messages_.next(0); parked_entries() != 0; at = messages_.next(at + 1)) {
    if (find(at)->state() == State::kParked) erase(at, unpark(at));
  }
  std::exchange(parking_->parked, {}).for_each_run([this](PositionRange run) {
    departures_.push_back({run.first, run.last - run.first + 1});
  });
  if (two_steps_) parking_->leaving.merge(parking_->shelves);
  parking_->shelves = {};
}

// ---- shelves ----

bool MessageLane::is_shelved(QueuePosition place) const {
  return parking_ && (parking_->shelves.positions().contains(place) ||
                      parking_->leaving.positions().contains(place));
}

QueuePosition MessageLane::next_known(QueuePosition from, QueuePosition limit) const {
  if (parking_)
    limit = std::min({limit, parking_->shelves.positions().next(from),
                      parking_->leaving.positions().next(from)});
  return messages_.next(from, limit);
}

std::optional<QueuePosition> MessageLane::previous_known(QueuePosition end,
                                                         QueuePosition lowest) const {
  if (!parking_) return messages_.previous(end, lowest);
  auto shelved = std::max(parking_->shelves.positions().previous(end),
                          parking_->leaving.positions().previous(end));
  if (shelved < lowest) shelved.reset();
  return std::max(shelved, messages_.previous(end, shelved.value_or(lowest)));
}

bool MessageLane::may_shelve(QueuePosition place, const Entry& entry) const {
  return entry.state() == State::kParked && (!entry.is_announced() || entry.redelivered()) &&
         !parking_->pinned.contains(place);
}

void MessageLane::shelve(QueuePosition shelf, QueuePosition place) {
  const Entry& entry = *find(place);
  assert(entry.stored() && may_shelve(place, entry));
  if (!entry.is_hollow()) parking_->wanted.erase(place);  // That request has been answered.
  parking_->shelves.add(shelf, place, entry.message->body().size(), entry.tracked());
  parking_->body_bytes -= entry.message->body().size();
  parking_->memory -= entry.message->size();
  tracked_ -= entry.tracked() ? 1 : 0;
  uncount_if_hollow(entry);
  messages_.erase(place);
}

void MessageLane::unshelve(QueuePosition place, MessageRef message, const MessageFacts& facts,
                           bool tracked) {
  parking_->shelves.remove(place, message->body().size(), tracked);
  tracked_ += tracked ? 1 : 0;
  Entry entry(std::move(message), facts, tracked);
  entry.set_stored();
  park(place, entry);
  messages_.insert(place, std::move(entry));
}

// REQUIRES: the message has no entry.
bool MessageLane::remove_shelved(QueuePosition place, std::optional<std::uint64_t> body_bytes,
                                 bool tracked) {
  if (!parking_ || !parking_->parked.erase(place)) return false;
  parking_->shelves.remove(place, body_bytes, tracked);
  return true;
}

// ---- contents ----

bool MessageLane::want(QueuePosition place) {
  if (const Entry* entry = find(place); entry && !entry->is_hollow()) return true;
  assert(has(place));
  parking_->wanted.insert(place);
  return false;
}

std::optional<QueuePosition> MessageLane::next_wanted() {
  while (!parking_->wanted.empty()) {
    const QueuePosition place = parking_->wanted.first();
    const Entry* entry = find(place);
    if (entry ? entry->is_hollow() && entry->state() != State::kLeaving : is_parked(place))
      return place;
    parking_->wanted.erase(place);
  }
  return std::nullopt;
}

}  // namespace coney
