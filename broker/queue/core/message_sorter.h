// Parks the messages of a queue's lanes, and keeps a DeliveryOrder of them. Only a leader has one.
// Nothing of it is stored: after a restart, a change of leader or a change of the rules, a new
// sorter reads all messages once. It asks the lanes for the contents that it lacks. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/model/arguments/delivery_rules.h"
#include "broker/queue/core/lane_set.h"
#include "broker/queue/core/queue_sink.h"
#include "broker/queue/dispatch/delivery_order.h"

namespace coney {

class MessageSorter {
 public:
  MessageSorter(LaneSet& lanes, QueueSink& sink, OrderRules rules, bool is_quorum);

  const OrderRules& rules() const { return rules_; }
  DeliveryOrder& order() { return order_; }
  // Goes on as far as contents are in memory. `now` is in milliseconds since 1970.
  void sort(std::uint64_t now);
  // A fresh message may have to wait, so all are sorted even without rules.
  void look_at_all() { looks_at_all_ = true; }
  // It waits for the disk.
  bool is_behind() const { return !uncounted_.empty() || (behind_ && !is_full_); }
  // It waits for memory, and the messages that are not sorted wait with it.
  bool is_full() const { return is_full_; }
  // The groups of all messages that are out are known.
  bool has_counted() const { return uncounted_.empty(); }
  // The remaining messages can be delivered in order.
  bool is_done() const { return !sorts_all() && lanes_.parked_count() == 0; }

  // The next message, if that is certain. Its content may be on disk.
  std::optional<QueuePosition> next();
  // Takes next() out of the parked messages, unless a corrected clock makes it wait again.
  // REQUIRES: its content is in memory.
  MessageLane::Entry* take(QueuePosition position);
  // Parks the lane's next returned message if it may not be delivered. REQUIRES: lane.has_next()
  bool holds_back(MessageLane& lane);
  // Lets a message that a client has given back wait for its group's turn. Returns false if the
  // lane has to take it instead.
  bool takes_back(MessageLane& lane, QueuePosition place, MessageLane::Entry& entry);
  // Offers that were made before takes_back() may have to yield to its message. So that message is
  // offered only when all of them have passed holds_back(). `offered` counts the pending offers.
  bool awaits_earlier_offers(std::uint64_t offered);
  // The message has left, or is dead. `content` may be null.
  void forget(QueuePosition position, const Message* content);
  void forget_parked();
  // No message at this place or behind it can have overtaken this one, which is out.
  QueuePosition end_of_rivals(QueuePosition position);
  std::string_view key_of(const Message& message);

  // The parked messages that a length limit drops as soon as they have been read. forget() and
  // forget_parked() take messages out of this set.
  PositionBits& displaced() { return displaced_; }

  // A basic.get waits until the next take(), so a message is offered as soon as it has been read.
  void note_getter(bool waits) { has_getter_ = waits; }
  bool has_getter() const { return has_getter_; }

  // ---- publishes that a replicated queue has accepted, and not committed yet ----
  // `earlier` is the number of those in front of this one.
  void expect(const Message& message, std::uint64_t earlier, bool closes_group);
  // How many of the last `count` will wait neither for their groups nor for their times.
  std::uint64_t unhindered_of(std::uint64_t count);

  // ---- claims ----
  // Returns how far the lane has yet to be read until the message can be claimed.
  std::uint64_t prepare_claim(QueuePosition position);
  void claimed(QueuePosition position);

 private:
  struct Progress {
    PositionBits unsorted;  // Places of parked messages that the order lacks.
    PositionBits due{};     // Those of them whose time has come.
    QueuePosition claims_end = 0, taken_end = 0;
    QueuePosition first_end = 0;  // The lane's end when the sorting began.
  };

  bool sorts_all() const {
    return looks_at_all_ || rules_.are_set() || order_.timetable().size() != 0;
  }
  std::uint64_t due_time(const Message& message) const;
  bool seems_delivered(const MessageLane::Entry& entry) const;
  bool must_yield(QueuePosition position);
  void count_out();
  static void park_claimed(MessageLane& lane, Progress& progress);
  bool sort_lane(QueueLevel level, MessageLane& lane, bool takes_fresh);

  LaneSet& lanes_;
  QueueSink& sink_;
  const OrderRules rules_;
  const bool is_quorum_;
  DeliveryOrder order_;
  std::map<QueueLevel, Progress> progress_;
  PositionBits displaced_;
  PositionBits uncounted_;            // Messages that are out, and that the order lacks.
  std::optional<QueueLevel> behind_;  // The highest lane that is not sorted to its end.
  // The lowest lane that may still hold an unsorted message that keeps its group closed.
  std::optional<QueueLevel> unread_;
  std::uint64_t now_ = 0;
  std::string key_buffer_;
  std::deque<std::optional<std::string>> expected_;  // The keys of the unhindered ones.
  std::map<std::string, std::uint64_t, std::less<>> unhindered_by_key_;
  std::uint64_t unhindered_ = 0;
  bool has_getter_ = false, looks_at_all_ = false, is_full_ = false;
  bool has_taken_back_ = false;  // See awaits_earlier_offers().
};

}  // namespace coney
