#pragma once
// The lanes of a queue, one for each priority that has had a message, and the order of the messages
// across them. A position has its lane's level in the first byte, and its place in that lane in the
// other bytes. A lane keeps its address for the life of the set. Pure.

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/queue/core/message_lane.h"

namespace coney {

class LaneSet {
 public:
  using Level = QueueLevel;

  // With `returns_first`, as in a quorum queue, returned messages come before all others, in the
  // order of their return. Otherwise they go back to their old places.
  LaneSet(LaneOwner& owner, bool returns_first)
      : lowest_(owner), owner_(owner), returns_first_(returns_first) {}

  MessageLane& lowest() { return lowest_; }
  const MessageLane& lowest() const { return lowest_; }
  // Makes the lane if it does not exist.
  MessageLane& at(Level level);
  MessageLane& of(QueuePosition position) {
    return level_of(position) == 0 ? lowest_ : at(level_of(position));
  }
  // Returns null if the lane does not exist.
  MessageLane* find(Level level) {
    if (level == 0) return &lowest_;
    for (UpperLane& upper : upper_) {
      if (upper.level == level) return upper.lane.get();
    }
    return nullptr;
  }
  Level level(const MessageLane& lane) const {
    for (const UpperLane& upper : upper_) {
      if (upper.lane.get() == &lane) return upper.level;
    }
    return 0;
  }
  QueuePosition position(const MessageLane& lane, QueuePosition place) const {
    return upper_.empty() ? place : at_level(level(lane), place);
  }
  std::size_t count() const { return 1 + upper_.size(); }
  bool has_priorities() const { return !upper_.empty(); }
  // Calls visit(Level, MessageLane&) for every lane, the highest first.
  template <typename Visit>
  void for_each(Visit&& visit) {
    for (UpperLane& upper : upper_) visit(upper.level, *upper.lane);
    visit(Level{0}, lowest_);
  }

  // ---- the sums over all lanes; see MessageLane ----
  std::uint64_t ready_count() const { return sum<&MessageLane::ready_count>(); }
  std::uint64_t unacked_count() const { return sum<&MessageLane::unacked_count>(); }
  std::uint64_t ready_bytes() const { return sum<&MessageLane::ready_bytes>(); }
  bool is_parking() const { return sum<&MessageLane::is_parking>() != 0; }
  std::uint64_t parked_count() const { return sum<&MessageLane::parked_count>(); }
  std::uint64_t parked_bytes() const { return sum<&MessageLane::parked_bytes>(); }
  std::uint64_t leaving_bytes() const { return sum<&MessageLane::leaving_bytes>(); }
  bool is_timed() const {
    for (const UpperLane& upper : upper_) {
      if (upper.lane->is_timed()) return true;
    }
    return lowest_.is_timed();
  }

  // ---- the next message ----
  // Returns its lane. Returns null if nothing is ready, or the next message is paged out.
  MessageLane* next() {
    if (!upper_.empty()) [[unlikely]]
      return next_of_several();
    return lowest_.has_next() ? &lowest_ : nullptr;
  }
  // The lane whose returned message comes first, even if it is hollow, or null.
  MessageLane* next_returned();
  // Something is ready, but the next message is paged out.
  bool is_stalled() { return ready_count() != 0 && !next(); }
  // The next message may not go to a client yet. QueueCore::horizon_moved() follows when it may.
  bool is_at_horizon();

  // Makes an unacknowledged message ready again. `was_seen` is about its last delivery.
  void make_ready(MessageLane& lane, QueuePosition place, MessageLane::Entry& entry,
                  bool was_seen = true);
  // See MessageLane::claimed().
  void end_claims();
  // Drops every ready or parked message, and returns their number.
  std::uint64_t purge();
  // Gives back memory that an idle queue does not need.
  void compact();
  // See MessageLane::leave_in_two_steps(). It also applies to the lanes that are made later.
  void leave_in_two_steps();
  bool leaves_in_two_steps() const { return two_steps_; }

 private:
  struct UpperLane {
    Level level;
    std::unique_ptr<MessageLane> lane;
  };

  template <auto figure>
  std::uint64_t sum() const {
    std::uint64_t total = (lowest_.*figure)();
    for (const UpperLane& upper : upper_) total += ((*upper.lane).*figure)();
    return total;
  }
  MessageLane* next_of_several();
  MessageLane* first_returned();

  MessageLane lowest_;            // of level 0: all messages of most queues
  std::vector<UpperLane> upper_;  // the others, highest first
  LaneOwner& owner_;
  std::uint64_t returns_ = 0;  // The last turn that a returned message has got.
  const bool returns_first_;
  bool two_steps_ = false;
};

}  // namespace coney
