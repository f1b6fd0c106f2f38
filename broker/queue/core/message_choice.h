// Chooses the message that a queue delivers next, and the one that expires or is dropped next. Most
// queues take both from the head of their lanes. Pure.
//
// With groups or delivery times, the queue *sorts* (message_sorter.h). A parked message whose turn
// has come is *offered* when a client has room for it: it is announced (announcements.h), and then
// lines up behind the lane's returned messages. Only those are delivered.
#pragma once

#include <memory>
#include <optional>

#include "broker/model/arguments/queue_settings.h"
#include "broker/queue/core/announcements.h"
#include "broker/queue/core/expiry_clock.h"
#include "broker/queue/core/message_label.h"
#include "broker/queue/dispatch/delivery_pace.h"

namespace coney {

class MessageSorter;

// A ready or parked message, or none.
struct Candidate {
  MessageLane* lane = nullptr;
  QueuePosition place = 0;
  explicit operator bool() const { return lane != nullptr; }
};

class MessageChoice {
 public:
  MessageChoice(LaneSet& lanes, QueueSink& sink, const QueueSettings& settings);
  ~MessageChoice();

  // The settings must live until the next call. REQUIRES: it precedes all other calls.
  void take_settings(const QueueSettings& settings);
  void set_time(std::uint64_t now) { now_ = now; }
  // Messages may have to wait although a consumer has room.
  bool has_rules() const { return has_rules_; }
  // Is null unless the queue sorts.
  MessageSorter* sorter() const { return sorter_.get(); }
  bool may_wait(const Message& message) const {
    return reads_times_ && may_have_delivery_time(message);
  }
  // For each message that comes from a publisher or from the disk.
  void note(const Message& message, bool leads) {
    if (may_wait(message)) [[unlikely]]
      note_delivery_time(message, leads);
  }
  // Has to precede each choice while has_rules(). A leader begins and ends sorting here.
  void update(bool leads);
  MessageSorter& begin_sorting();
  // Whether update() would begin sorting, or has.
  bool needs_sorting() const;
  // REQUIRES: the lanes have started over.
  void start_over();

  // ---- delivering ----
  // The lane whose next message is to be delivered, or null. This ignores the rate.
  MessageLane* next() { return sorter_ ? next_sorted() : lanes_.next(); }
  // More messages may be delivered without an acknowledgement and without the passing of time.
  bool has_more();
  // The parked message to offer next, whose content is in memory. REQUIRES: sorter()
  Candidate next_to_offer();
  // REQUIRES: the sorter has just given this message.
  void offer(Candidate message, MessageLane::Entry& entry);
  // The number of messages that come before the next offer.
  std::uint64_t offered_count();
  Announcements& announcements() { return announcements_; }
  const Announcements& announcements() const { return announcements_; }
  // The log has the announcements up to this batch. Returns the earliest expiry among them.
  std::uint64_t announced(std::uint64_t end);

  // The queue ends or starts over, and the announced messages are not to be delivered.
  void withdraw_announcements() { announcements_.clear(); }

  // ---- the rate ----
  // Whether the rate allows a delivery now. If it does not, wakes_at() is set.
  bool may_deliver() { return !pace_.is_set() || allows(1, 0); }
  // The same for one more offer. It is made a little early, because announcing takes time.
  bool may_offer() { return !pace_.is_set() || allows(offered_count() + 1, kOfferAhead); }
  void delivered(QueuePosition position, bool leaves);
  void start_without_credit() { pace_.start_without_credit(sink_.uptime()); }
  // When update() and a new choice have to follow, by QueueSink::uptime() and by the wall clock.
  // UINT64_MAX is never.
  std::uint64_t wakes_at() const { return wakes_at_; }
  std::uint64_t next_delivery_time() const;

  // ---- expiring and dropping ----
  // While the queue sorts, the content of this message may be on disk.
  Candidate oldest() {
    if (sorter_) [[unlikely]]
      return oldest_sorted();
    MessageLane* const lane = lanes_.next();
    return {lane, lane ? lane->peek() : 0};
  }
  // The message that becomes oldest() after this parked one, if that is parked too.
  Candidate parked_behind(Candidate message);
  // The oldest of MessageSorter::displaced(), and their number.
  Candidate oldest_displaced();
  std::uint64_t displaced_count() const;
  // Returns whether the content is in memory, and otherwise asks for it.
  bool load(Candidate message);
  // Is UINT64_MAX for never, and until the message has been read. REQUIRES: it is oldest().
  std::uint64_t expiry_of(Candidate oldest, ExpiryClock& clock) {
    if (!oldest || !oldest.lane->is_timed()) return UINT64_MAX;
    return sorter_ ? remembered_expiry(oldest, clock) : clock.due_time(*oldest.lane);
  }
  // The message has left, or is dead. `entry` may be null.
  void forget(QueuePosition position, const MessageLane::Entry* entry);
  // Drops all messages that are ready, parked or announced, and returns their number.
  std::uint64_t purge();
  std::uint64_t waiting_count() const;

 private:
  static constexpr std::uint64_t kOfferAhead = 50;  // Milliseconds.
  struct KnownExpiry {
    QueuePosition position = UINT64_MAX;
    std::uint64_t time = 0, seen_at = 0;
  };

  void note_delivery_time(const Message& message, bool leads);
  void note_rules() { has_rules_ = pace_.is_set() || needs_sorting(); }
  bool allows(std::uint64_t count, std::uint64_t ahead);
  MessageLane* next_sorted();
  Candidate oldest_sorted();
  std::uint64_t remembered_expiry(Candidate oldest, ExpiryClock& clock);

  LaneSet& lanes_;
  QueueSink& sink_;
  const OrderRules* rules_ = nullptr;
  std::unique_ptr<MessageSorter> sorter_;
  Announcements announcements_;
  DeliveryPace pace_;
  KnownExpiry expiry_;
  std::uint64_t now_ = 0, wakes_at_ = UINT64_MAX;
  std::uint64_t last_turn_ = std::uint64_t{1} << 62;  // Behind the turn of any returned message.
  const bool reads_times_;
  bool has_rules_ = false;
  bool has_times_ = false;  // A message that no sorter knows may have a delivery time.
};

}  // namespace coney
