#include "broker/queue/core/lane_set.h"

#include <algorithm>

namespace coney {

MessageLane& LaneSet::at(Level level) {
  if (MessageLane* found = find(level)) return *found;
  const auto lower = std::find_if(upper_.begin(), upper_.end(),
                                  [level](const UpperLane& upper) { return upper.level < level; });
  MessageLane& made =
      *upper_.insert(lower, UpperLane{level, std::make_unique<MessageLane>(owner_)})->lane;
  if (two_steps_) made.leave_in_two_steps();
  return made;
}

void LaneSet::leave_in_two_steps() {
  two_steps_ = true;
  for_each([](Level, MessageLane& lane) { lane.leave_in_two_steps(); });
}

// Null: nothing has come back.
MessageLane* LaneSet::first_returned() {
  MessageLane* first = nullptr;
  for_each([&first](Level, MessageLane& lane) {
    if (lane.has_returned() && (!first || lane.next_turn() < first->next_turn())) first = &lane;
  });
  return first;
}

// An offer (message_choice.h) has a turn beyond the end of its lane. Offers keep their order, which
// has already taken the priorities into account.
MessageLane* LaneSet::next_returned() {
  if (returns_first_) return first_returned();
  for (UpperLane& upper : upper_) {
    if (!upper.lane->has_returned()) continue;
    return upper.lane->next_turn() < upper.lane->end() ? upper.lane.get() : first_returned();
  }
  return lowest_.has_returned() ? &lowest_ : nullptr;
}

MessageLane* LaneSet::next_of_several() {
  if (MessageLane* returned = returns_first_ ? first_returned() : nullptr)
    return returned->has_next() ? returned : nullptr;
  for (UpperLane& upper : upper_) {
    if (upper.lane->ready_count() == 0) continue;
    return upper.lane->has_next() ? upper.lane.get() : nullptr;
  }
  return lowest_.has_next() ? &lowest_ : nullptr;
}

bool LaneSet::is_at_horizon() {
  const MessageLane* lane = next();
  return lane && lane->is_at_horizon();
}

// A quorum queue delivers messages again in the order of their return. A delivery that has not
// reached its client stays behind those that have, although it may come back first. A message
// without a flag also has to stay in front of later messages.
void LaneSet::make_ready(MessageLane& lane, QueuePosition place, MessageLane::Entry& entry,
                         bool was_seen) {
  constexpr std::uint64_t kUnseenTurn = std::uint64_t{1} << 61;  // It precedes those of offers.
  if (!returns_first_) return lane.give_back(place, entry, place);
  const std::uint64_t turn = was_seen ? ++returns_ : kUnseenTurn;
  const auto latest = entry.redelivered() ? std::nullopt : lane.first_turn_behind(place);
  lane.give_back(place, entry, std::min(turn, latest.value_or(turn)));
}

void LaneSet::end_claims() {
  const auto turn_of = [this](QueuePosition place) { return returns_first_ ? ++returns_ : place; };
  for_each([&turn_of](Level, MessageLane& lane) { lane.claimed(turn_of); });
}

std::uint64_t LaneSet::purge() {
  const std::uint64_t purged = ready_count() + parked_count();
  for_each([](Level, MessageLane& lane) {
    if (lane.parking()) lane.drop_parked();
    while (lane.ready_count() != 0) {
      if (!lane.has_next_entry()) {
        lane.drop_first_paged();
        continue;
      }
      QueuePosition place;
      MessageLane::Entry& entry = lane.take(place);
      lane.erase(place, entry);
    }
  });
  return purged;
}

void LaneSet::compact() {
  for_each([](Level, MessageLane& lane) { lane.compact(); });
}

}  // namespace coney
