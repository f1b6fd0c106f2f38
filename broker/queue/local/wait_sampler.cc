#include "broker/queue/local/wait_sampler.h"

#include <cassert>

namespace coney {

// Does nothing while an earlier message is watched. A message that has already left went to a
// waiting consumer, so its time in the queue is zero.
void WaitSampler::watch(QueuePosition position, QueueCore& core, QueueHost& host) {
  assert(watched_ == kNone || watched_ % kWatchedOf == 0);
  if (watched_ != kNone) {
    const MessageLane& lane = core.lanes().at(level_of(watched_));
    if (place_of(watched_) >= lane.next_fresh() || lane.is_parked(place_of(watched_))) return;
    watched_ = kNone;  // The message has left without a delivery.
  }
  const MessageLane::Entry* entry = core.lanes().at(level_of(position)).find(place_of(position));
  if (entry && (entry->state() == MessageLane::State::kFresh ||
                entry->state() == MessageLane::State::kParked)) {
    watched_ = position;
    watched_since_ = host.now();
  } else if (core.consumers().count() != 0) {
    host.counters().time_in_queue.add({});
  }
}

void WaitSampler::watched_left(QueueHost& host) {
  host.counters().time_in_queue.add(host.now() - watched_since_);
  watched_ = kNone;
}

}  // namespace coney
