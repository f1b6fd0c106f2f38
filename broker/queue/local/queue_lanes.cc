#include "broker/queue/local/queue_lanes.h"

#include <cassert>

namespace coney {

void QueueLanes::join(QueueReplication& replication) {
  assert(!replication_);
  replication_ = &replication;
  core_.lanes().leave_in_two_steps();
  core_.lead(false);
  core_.start_over();
  if (PendingLetters* letters = pending_letters()) {
    letters->lane().leave_in_two_steps();
    letters->start_over();
  }
  for (LaneStorage& lane : storages_) lane.storage->join(replication);
  // Otherwise a snapshot would omit the end of an empty lane, and another leader would use its
  // positions again.
  if (pending_letters()) storage_of(PendingLetters::kLevel);
}

MessageLane& QueueLanes::lane_of(QueueLevel level) {
  if (!keeps_letters(level)) return core_.lanes().at(level);
  MessageLane& letters = dead_letters().make_pending().lane();
  if (replication_) letters.leave_in_two_steps();
  return letters;
}

// A dead letter does not count, because it may be on its way back into this queue.
bool QueueLanes::is_queued(QueuePosition position) {
  using State = MessageLane::State;
  if (const MessageLane::Entry* entry = core_.lanes().of(position).find(place_of(position))) {
    if (entry->state() == State::kLeaving) return false;
    return entry->state() != State::kUnacked || core_.whose(*entry) != QueueCore::Whose::kDead;
  }
  QueueStorage* const storage = find_storage(level_of(position));
  return storage && storage->is_paged_out(place_of(position));
}

// ---- storage ----

QueueStorage* QueueLanes::find_storage(QueueLevel level) {
  for (LaneStorage& lane : storages_) {
    if (lane.level == level) return lane.storage.get();
  }
  return nullptr;
}

QueueStorage& QueueLanes::storage_of(QueueLevel level) {
  if (QueueStorage* found = find_storage(level)) return *found;
  const StoredQueueId stored =
      queue_.logs() ? stored_lane(queue_.stored_id(), level) : StoredQueueId{};
  const Durability durability = queue_.host().config().durability_of(queue_.record().vhost);
  storages_.push_back({level, std::make_unique<QueueStorage>(queue_.journal(), lane_of(level),
                                                             LaneId{queue_.id(), level}, stored,
                                                             durability, replication_)});
  storages_.back().storage->take_settings(core_.settings());
  return *storages_.back().storage;
}

// Paging a lane in may make messages leave other lanes, including those that were already visited.
void QueueLanes::store_lanes() {
  const std::size_t lanes = core_.lanes().count();
  for (bool has_filled = true; std::exchange(has_filled, false);) {
    core_.lanes().for_each([&](QueueLevel level, MessageLane& lane) {
      QueueStorage* storage = find_storage(level);
      if (!storage && !queue_.journal().exceeds_window(lane, lanes)) return;
      has_filled |= (storage ? *storage : storage_of(level)).changed(lanes, core_.leads());
    });
  }
  if (lanes == 1) return;
  for (LaneStorage& lane : storages_) lane.storage->take_departures();
}

void QueueLanes::restore(std::vector<RecoveredLane>& lanes) {
  for (RecoveredLane& lane : lanes) {
    if (!lane.queue.is_empty()) {
      storage_of(lane.level).restore(lane.queue);
      continue;
    }
    lane_of(lane.level).restore(lane.queue.next_position, lane.queue.next_position);
    lane_of(lane.level).restored();
    if (replication_) storage_of(lane.level);  // Otherwise a snapshot would omit the lane's end.
  }
}

void QueueLanes::clear() {
  core_.clear();
  if (PendingLetters* letters = pending_letters()) {
    letters->start_over();
    letters->lane().clear();
  }
  for (LaneStorage& lane : storages_) {
    lane.storage->clear();
    lane_of(lane.level).restore(0, 0);
    lane_of(lane.level).restored();
  }
}

// ---- dead letters ----

DeadLetterPublisher& QueueLanes::dead_letters() {
  if (!dead_letters_) dead_letters_ = std::make_unique<DeadLetterPublisher>();
  return *dead_letters_;
}

bool QueueLanes::keeps_letters(QueueLevel level) const {
  return level == PendingLetters::kLevel &&
         (core_.settings().type == QueueType::kQuorum || core_.settings().max_priority < level);
}

bool QueueLanes::may_keep_letters() const {
  if (core_.settings().type == QueueType::kQuorum) return true;
  return keeps_letters(PendingLetters::kLevel) &&
         (!replication_ || replication_->all_keep_dead_letters());
}

// The loop repeats because store_letters() may page in the next pending dead letters.
void QueueLanes::send_dead_letters() {
  QueueHost& host = queue_.host();
  QueueGroup* const group = replication_ ? &replication_->group() : nullptr;
  const std::uint64_t now = host.uptime();
  do {
    dead_letters_->send(
        {host, queue_.journal(), queue_.id(), queue_.record(), core_, *this, group, now});
    store_changes();
    store_letters();
  } while (dead_letters_->has_more(now));
  if (dead_letters_->has_turned_away() && !core_.refuses(0)) dead_letters_->tell_of_room(host);
}

QueueStorage* QueueLanes::letter_storage() {
  assert(may_keep_letters());
  return queue_.logs() ? &storage_of(PendingLetters::kLevel) : nullptr;
}

void QueueLanes::store_letters() {
  PendingLetters* pending = dead_letters_->pending();
  if (!pending) return;
  const bool counts = core_.settings().dead_letters_must_arrive();
  core_.set_pending_letters(counts ? pending->count() : 0, counts ? pending->bytes() : 0);
  // No consumer waits for these messages, so they get only a small part of the queue's memory.
  const std::size_t lanes = 8 * (core_.lanes().count() + 1);
  QueueStorage* storage = find_storage(PendingLetters::kLevel);
  if (!storage && !queue_.journal().exceeds_window(pending->lane(), lanes)) return;
  // Letters arrive by the window, and one call pages out only one chunk.
  std::uint64_t paged = 0;
  do {
    paged = pending->lane().paged_count();
    storage_of(PendingLetters::kLevel).changed(lanes, core_.leads());
  } while (pending->lane().paged_count() > paged);
}

}  // namespace coney
