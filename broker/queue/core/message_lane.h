#pragma once
// The messages of a queue that have one priority, in their order; most queues have one lane. What
// is ready, what is unacknowledged, what is paged out. It decides nothing: QueueCore takes messages
// out and gives them back. Runs on the queue's shard only.
//
// Ready messages may be paged out: the lane then knows their positions and sizes only, whoever
// paged them out keeps them and puts them back in time (message_lane_paging.cc). Nothing can be
// taken in front of the first message that is paged out.
//
// A message that has been delivered keeps its entry, but may become *hollow*: its content is then
// only on disk. It cannot be taken until it has been filled again.
//
// A queue that does not deliver in order *parks* its messages: they lie in front of next_fresh(),
// and are not ready as far as the lane is concerned. A parked message may be *shelved*: it then has
// no entry, and is only on disk (message_lane_parking.cc).

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/base/short_fifo.h"
#include "broker/model/message/message.h"
#include "broker/model/message/message_batch.h"
#include "broker/queue/core/arrival_times.h"
#include "broker/queue/core/shelves.h"
#include "broker/queue/core/sparse_window.h"
#include "persistence/message_facts.h"
#include "persistence/stored_ids.h"

namespace coney {

// Consecutive positions.
struct PositionRun {
  QueuePosition first = 0;
  std::uint64_t count = 0;
  QueuePosition end() const { return first + count; }
  bool operator==(const PositionRun&) const = default;
};

// Ready messages that are paged out together: all that live in [first, last].
struct PagedRange {
  QueuePosition first = 0, last = 0;
  std::uint64_t count = 0;
  std::uint64_t body_bytes = 0;
  std::uint64_t tracked = 0;
};

// A message as the lane holds it. Views live until the next call that changes the lane.
struct ResidentMessage {
  QueuePosition position = 0;
  const MessageRef& message;
  MessageFacts facts;
  bool ready = false;
  bool tracked = false;  // its departure is recorded
  bool stored = false;   // a segment has it
};

// A ready message, as who has looked at it knows it.
struct ReadyMessage {
  QueuePosition position = 0;
  std::uint64_t body_bytes = 0;
  bool persistent = false;
  bool operator==(const ReadyMessage&) const = default;
};

class MessageLane;

class LaneOwner {
 public:
  virtual ~LaneOwner() = default;
  // Messages are back in memory: what waited for them can be delivered.
  virtual void lane_has_more() = 0;
  // The message comes from the disk. lane_has_more() follows.
  virtual void lane_has_read(const Message& /*message*/) {}
  // The content of this message cannot be read. The message has left unless it is unacknowledged.
  virtual void lane_has_lost(MessageLane& /*lane*/, QueuePosition /*place*/) {}
};

class MessageLane {
 public:
  // Leaving: it is decided, and not committed yet; see leave_in_two_steps().
  enum class State : std::uint8_t { kAbsent, kFresh, kReturned, kUnacked, kLeaving, kParked };

  // Counts stop growing at 65,535.
  class Entry {
   public:
    Entry() = default;
    Entry(MessageRef content, const MessageFacts& facts, bool is_tracked)
        : message(std::move(content)),
          time_low_(static_cast<std::uint32_t>(facts.time)),
          time_high_(static_cast<std::uint16_t>(facts.time >> 32)),
          state_(State::kFresh),
          flags_(static_cast<std::uint8_t>((is_tracked ? kTracked : 0) |
                                           (facts.redelivered ? kRedelivered : 0))) {
      set_counts(facts.counts);
    }

    bool present() const { return state() != State::kAbsent; }
    State state() const { return state_; }
    void set_state(State state) { state_ = state; }
    std::uint64_t time() const { return std::uint64_t{time_high_} << 32 | time_low_; }
    bool redelivered() const { return (flags_ & kRedelivered) != 0; }
    void set_redelivered() { flags_ |= kRedelivered; }
    bool tracked() const { return (flags_ & kTracked) != 0; }
    void set_tracked() { flags_ |= kTracked; }
    bool stored() const { return (flags_ & kStored) != 0; }
    void set_stored() { flags_ |= kStored; }
    bool is_hollow() const { return (flags_ & kHollow) != 0; }
    void toggle_hollow() { flags_ ^= kHollow; }
    // The log says that a client may have seen the message.
    bool is_announced() const { return (flags_ & kAnnounced) != 0; }
    void set_announced() { flags_ |= kAnnounced; }
    bool on_disk() const { return (flags_ & (kTracked | kStored)) != 0; }
    DeliveryCounts counts() const { return {returned_, acquired_}; }
    void set_counts(DeliveryCounts counts) {
      returned_ = static_cast<std::uint16_t>(std::min(counts.returned, kMostCounted));
      acquired_ = static_cast<std::uint16_t>(std::min(counts.acquired, kMostCounted));
    }
    bool is_new() const { return !redelivered() && returned_ == 0 && acquired_ == 0; }
    MessageFacts facts() const { return {time(), counts(), redelivered()}; }

    MessageRef message;
    std::uint32_t holder = 0;  // who has it while unacked; its meaning is the core's

   private:
    static constexpr std::uint32_t kMostCounted = 0xFFFF;
    static constexpr std::uint8_t kRedelivered = 1, kTracked = 2, kStored = 4, kHollow = 8,
                                  kAnnounced = 16;

    // 24 bytes in all: most memory of a queue of small messages in flight.
    std::uint32_t time_low_ = 0;
    std::uint16_t time_high_ = 0;
    std::uint16_t returned_ = 0, acquired_ = 0;
    State state_ = State::kAbsent;
    std::uint8_t flags_ = 0;
  };
  static_assert(sizeof(Entry) == 24);
  // The chunks are small, because each of many thousand short queues has one.
  using Entries = SparseWindow<Entry, 32>;

  explicit MessageLane(LaneOwner& owner) : owner_(owner) {}
  MessageLane(const MessageLane&) = delete;
  MessageLane& operator=(const MessageLane&) = delete;

  std::uint64_t ready_count() const { return fresh_ + returned_.size(); }
  std::uint64_t unacked_count() const {
    return messages_.size() + paged_count_ - ready_count() - leaving_ - parked_entries();
  }
  std::uint64_t fresh_count() const { return fresh_; }  // Ready, and not returned.
  std::uint64_t ready_bytes() const { return ready_bytes_; }
  // Of the bodies of what clients have: set_unacked() and settled().
  std::uint64_t unacked_bytes() const { return unacked_bytes_; }
  std::uint64_t tracked_count() const {
    return tracked_ + paged_tracked_ + (parking_ ? parking_->shelves.tracked() : 0);
  }
  std::uint64_t paged_count() const { return paged_count_; }
  std::uint64_t paged_bytes() const { return paged_bytes_; }
  // The memory of the messages whose removal is not committed yet.
  std::uint64_t leaving_bytes() const { return leaving_bytes_; }
  // The number of messages that were appended since the last call, and their bytes beside the
  // bodies.
  std::pair<std::uint64_t, std::uint64_t> take_appended() {
    return {std::exchange(appended_, 0), std::exchange(appended_envelopes_, 0)};
  }
  // Some message has a time.
  bool is_timed() const { return timed_; }

  // A tracked message is one that the disk has as well: see departures().
  QueuePosition append(MessageRef message, bool tracked, const MessageFacts& facts);
  // Something is ready, and the next of it is in memory.
  bool has_next() { return has_next_entry() && (hollow_ == 0 || !is_next_hollow()); }
  // The same, but the message may be hollow.
  bool has_next_entry();
  // REQUIRES for both: has_next() has said so, and nothing has changed since.
  QueuePosition peek() const {
    assert(ready_count() != 0);
    return returned_.empty() ? next_fresh_ : returned_.top().position;
  }
  // Takes the next one out of the ready messages; the caller decides what becomes of the entry.
  Entry& take(QueuePosition& position);
  // Something is ready, but the next of it is paged out.
  bool is_stalled() { return ready_count() != 0 && !has_next(); }
  // Nothing at this position or behind it may go to a client yet; see delivery_horizon.h.
  void set_horizon(QueuePosition end) { horizon_ = end; }
  QueuePosition horizon() const { return horizon_; }
  // REQUIRES: as peek().
  bool is_at_horizon() const { return peek() >= horizon_ && !parking_; }
  // The entry at a position; null when it is not in memory.
  Entry* find(QueuePosition position) { return messages_.find(position); }
  // What was taken is unacked, and somebody's.
  void set_unacked(Entry& entry, std::uint32_t holder) {
    entry.set_state(State::kUnacked);
    entry.holder = holder;
    unacked_bytes_ += entry.message->body().size();
  }
  void settled(const Entry& entry) { unacked_bytes_ -= entry.message->body().size(); }
  // An unacked message is ready again, in front of what was never delivered. Of those that are back
  // the lowest `turn` comes first, and of equal turns the lowest position.
  void give_back(QueuePosition position, Entry& entry, std::uint64_t turn);
  // The lowest turn of the returned messages that were published after this one, if there are any.
  std::optional<std::uint64_t> first_turn_behind(QueuePosition position);
  bool has_returned() const { return !returned_.empty(); }
  // REQUIRES: has_returned()
  std::uint64_t next_turn() const {
    assert(has_returned());
    return returned_.top().turn;
  }
  // The message leaves the queue, or has left it.
  void erase(QueuePosition position, Entry& entry);
  // What leaves stays in memory until left() says that it has: in a replicated queue it would be
  // there again under another leader. Before anything leaves the lane.
  void leave_in_two_steps() { two_steps_ = true; }
  // Also of messages of which nothing was decided here, when they are in memory.
  void left(const PositionRun& run);
  // Another replica decides now: what was delivered, and what was leaving, stands in its place
  // again.
  void start_over();
  // A client says that it has the message already. False: the message is gone, or another client
  // has it. claimed() must follow before anything is taken.
  bool claim(QueuePosition position, std::uint32_t holder);
  // Ends a series of claims. Ready messages in front of the claimed ones come next: those that had
  // a turn keep it, and `turn_of` gives the others one.
  void claimed(const std::function<std::uint64_t(QueuePosition)>& turn_of);
  // Forgets everything: what is to be there comes from another replica.
  void clear();
  // The content of a message that is to be erased next.
  MessageRef take_content(Entry& entry) {
    return two_steps_ ? entry.message : std::move(entry.message);
  }
  // Gives back memory that an idle lane does not need.
  void compact();

  // ---- out of order: message_lane_parking.cc ----

  struct Parking {
    PositionBits parked;
    Shelves shelves;
    Shelves leaving;      // These are no longer parked; see leave_in_two_steps().
    PositionBits wanted;  // The contents of these hollow or shelved messages are to be read.
    PositionBits pinned;  // These are not shelved, because a client may claim them.
    std::uint64_t body_bytes = 0, memory = 0;  // Of the parked messages that have an entry.
    QueuePosition ordered_end = 0;
  };
  // Is null unless messages may be parked.
  const Parking* parking() const { return parking_.get(); }
  bool is_parking() const { return parking_ != nullptr; }
  void begin_parking();
  // Does nothing while a message is parked or shelved.
  void end_parking();
  // A message at this place or behind it has been delivered only if it was announced.
  QueuePosition ordered_end() const { return parking_ ? parking_->ordered_end : next_fresh_; }
  std::uint64_t parked_count() const { return parking_ ? parking_->parked.size() : 0; }
  std::uint64_t parked_bytes() const {
    return parking_ ? parking_->body_bytes + shelved_bytes() : 0;
  }
  std::uint64_t parked_memory() const { return parking_ ? parking_->memory : 0; }
  std::uint64_t shelved_count() const {
    return parking_ ? parking_->shelves.positions().size() : 0;
  }
  std::uint64_t shelved_bytes() const { return parking_ ? parking_->shelves.body_bytes() : 0; }
  bool is_parked(QueuePosition place) const { return parking_ && parking_->parked.contains(place); }
  // These four include the messages that are leaving.
  bool is_shelved(QueuePosition place) const;
  bool has(QueuePosition place) { return find(place) || is_shelved(place); }
  // The first message in [from, limit) that has an entry or is shelved, or else `limit`.
  QueuePosition next_known(QueuePosition from, QueuePosition limit) const;
  std::optional<QueuePosition> previous_known(QueuePosition end, QueuePosition lowest) const;

  // The rest of this section REQUIRES parking().
  // Parks the next fresh message, if it has an entry.
  std::optional<QueuePosition> park_next();
  // REQUIRES: the entry was just taken.
  void park(QueuePosition place, Entry& entry);
  // Like take(). REQUIRES: the message is parked, and has an entry.
  Entry& unpark(QueuePosition place);
  void drop_parked();
  // Returns whether the content is in memory, and otherwise asks for it. REQUIRES: has(place)
  bool want(QueuePosition place);
  std::optional<QueuePosition> next_wanted();
  void pin(QueuePosition place) { parking_->pinned.insert(place); }
  void unpin_all() { parking_->pinned = {}; }
  bool may_shelve(QueuePosition place, const Entry& entry) const;
  // REQUIRES: may_shelve(), and the chunk that ends at `shelf` has the message.
  void shelve(QueuePosition shelf, QueuePosition place);
  void unshelve(QueuePosition place, MessageRef message, const MessageFacts& facts, bool tracked);

  // ---- many at once: message_lane_batches.cc ----

  // Messages without facts, which it takes out of `messages`; the position of the first.
  QueuePosition append(std::span<MessageRef> messages, bool tracked);
  // Several are next that take_batch() may take. REQUIRES: as peek().
  bool has_batch() {
    return fresh_ > 1 && returned_.empty() && !timed_ && !two_steps_ && find(next_fresh_)->is_new();
  }
  // Consecutive ones from peek() on that nobody has had: at least one, and no further one beyond
  // `most` or `bytes`. They are unacked and the holder's; without one they leave. REQUIRES:
  // has_batch()
  MessageBatch take_batch(std::uint64_t most, std::uint64_t bytes,
                          std::optional<std::uint32_t> holder);
  // Those at the beginning of `run` that the holder has leave; says how many.
  std::uint64_t acknowledge(const PositionRun& run, std::uint32_t holder);

  // ---- looking at it: message_lane_look.cc ----

  // What was just appended came in this tick. To be called for the first of a tick at least.
  void note_arrival(QueuePosition position, ArrivalTimes::Tick tick) {
    if (arrivals_.has(tick)) [[likely]]
      return;
    begin_tick(position, tick);
  }
  const ArrivalTimes& arrivals() const { return arrivals_; }
  // The first message in memory at `position` or behind it; end(): none.
  QueuePosition next_resident(QueuePosition position) const { return messages_.next(position); }
  // What is paged out and ends at `position` or behind it, or begins in front of it. Null: nothing.
  const PagedRange* paged_at_or_behind(QueuePosition position) const;
  const PagedRange* paged_before(QueuePosition position) const;
  // Takes those of these (ascending) out that are ready and in memory, and says how many they were.
  std::uint64_t remove_ready(const std::vector<ReadyMessage>& messages);
  // Takes one out of what is paged out; who has paged it out must not put it back. True when what
  // stands behind it may be next now: paged_changed() follows. REQUIRES: it lives in a paged range.
  bool remove_paged(const ReadyMessage& message);
  void paged_changed();

  // ---- the disk: message_lane_paging.cc ----

  // Tracked or stored messages that have left the queue; the caller empties it.
  std::vector<PositionRun>& departures() { return departures_; }
  // Where the next message will stand; in front of it nothing was delivered for the first time.
  QueuePosition end() const { return messages_.end(); }
  QueuePosition next_fresh() const { return next_fresh_; }
  // Memory of the ready messages that were not delivered yet and are not paged out.
  std::uint64_t resident_bytes() const { return resident_bytes_; }
  std::uint64_t resident_count() const { return fresh_ - paged_count_; }
  bool is_paged() const { return !paged_.empty(); }
  // REQUIRES: is_paged()
  const PagedRange& first_paged() const {
    assert(is_paged());
    return paged_.front();
  }

  // The first of the messages that will be needed last: what stands behind everything that is paged
  // out, or behind the first `keep` bytes, and never the very next one: a queue whose messages are
  // larger than `keep` would stand still. nullopt: there is none.
  std::optional<QueuePosition> first_to_page_out(std::uint64_t keep);
  // Calls visit(ResidentMessage) -> bool for what is in memory, from `from` on, until it says
  // false.
  template <typename Visit>
  void visit(QueuePosition from, Visit&& visit);
  void mark_stored(QueuePosition position);
  // From here on the disk has those in memory that it did not have: `visit` is to give it to them.
  template <typename Visit>
  void track_all(Visit&& visit);
  // It is in memory, and in a segment.
  bool has_stored(QueuePosition position);
  // Drops the ready messages in [first, last] from memory; they count as before. REQUIRES: all that
  // live there are ready, and never delivered. A paged range that ends at `last` grows.
  void page_out(QueuePosition first, QueuePosition last);
  // Puts messages back; `paged_in` ends it: every message of the first paged range is back or has
  // left. Messages that have been dropped meanwhile must not be put back.
  void put_back(QueuePosition position, MessageRef message, const MessageFacts& facts, bool tracked,
                bool stored);
  void paged_in();
  // Corrects the size of the paged range that ends at `last`, unless the range has been dropped.
  // The queue checks its limit again at paged_changed().
  void resize_paged(QueuePosition last, std::uint64_t body_bytes);
  // The first paged range is not wanted: its messages depart. REQUIRES: is_paged().
  void drop_first_paged();
  // No message will stand in front of `position` that does not stand there now.
  void skip_to(QueuePosition position) { messages_.skip_to(position); }
  // It cannot be had any more: the same, and what stands behind it can be delivered.
  void give_up_first_paged() {
    drop_first_paged();
    owner_.lane_has_more();
  }

  // REQUIRES: the entry is stored and not leaving. Only in a replicated queue may it be fresh.
  void hollow_out(Entry& entry);
  // paged_changed() has to follow.
  void fill(Entry& entry, MessageRef content);
  // The content of this hollow or shelved message cannot be read. paged_changed() has to follow.
  void lose(QueuePosition position);
  std::uint64_t hollow_count() const { return hollow_; }
  std::uint64_t hollow_bytes() const { return hollow_bytes_; }  // Of the bodies.
  // The hollow message that has to be filled before it can become a dead letter.
  std::optional<QueuePosition>& awaited_content() { return awaited_content_; }
  // The messages that have an entry and are not hollow.
  std::uint64_t cached_count() const { return messages_.size() - hollow_; }
  void trim() { messages_.trim(); }

  // What a restart brings: REQUIRES: nothing was published yet. First the bounds of all positions,
  // then ranges (ascending) and messages (by put_back) in any order.
  void restore(QueuePosition begin, QueuePosition end);
  void restore_paged(const PagedRange& range);
  void restored();

 private:
  struct Returned {
    std::uint64_t turn = 0;
    QueuePosition position = 0;
    auto operator<=>(const Returned&) const = default;
  };
  struct ReturnedInTurn : std::priority_queue<Returned, std::vector<Returned>, std::greater<>> {
    const std::vector<Returned>& all() const { return c; }
  };
  void departed(QueuePosition position);
  void note_departure(QueuePosition position, const Entry& entry) {
    if (!entry.on_disk()) return;
    departed(position);
    tracked_ -= entry.tracked() ? 1 : 0;
    if (entry.is_hollow() && !two_steps_) [[unlikely]]
      uncount_if_hollow(entry);
  }
  void uncount_if_hollow(const Entry& entry);
  bool is_next_hollow();
  void take_out(const Entry& entry);
  void keep_places();
  bool has_next_fresh();
  void begin_tick(QueuePosition position, ArrivalTimes::Tick tick);
  std::uint64_t parked_entries() const { return parked_count() - shelved_count(); }
  bool remove_shelved(QueuePosition place, std::optional<std::uint64_t> body_bytes, bool tracked);
  void restart_parking();
  void add_paged(const PagedRange& range);
  PagedRange take_first_paged();

  LaneOwner& owner_;
  Entries messages_;
  std::uint64_t hollow_ = 0, hollow_bytes_ = 0;
  std::optional<QueuePosition> awaited_content_;
  QueuePosition next_fresh_ = 0;  // never delivered from here on
  std::uint64_t fresh_ = 0;       // never delivered, paged out ones included
  std::uint64_t ready_bytes_ = 0;
  std::uint64_t resident_bytes_ = 0;
  std::uint64_t unacked_bytes_ = 0;
  std::uint64_t tracked_ = 0;  // in memory
  std::uint64_t appended_ = 0, appended_envelopes_ = 0;
  bool timed_ = false;
  bool two_steps_ = false;
  std::uint64_t leaving_ = 0, leaving_bytes_ = 0;
  QueuePosition horizon_ = UINT64_MAX;
  ShortFifo<PagedRange> paged_;  // ascending
  std::uint64_t paged_count_ = 0, paged_bytes_ = 0, paged_tracked_ = 0;
  std::vector<PositionRun> departures_;
  ReturnedInTurn returned_;
  ArrivalTimes arrivals_;
  std::unique_ptr<Parking> parking_;
};

// What every message goes through stands here, so that it becomes part of the core's loops.

[[gnu::flatten]] inline QueuePosition MessageLane::append(MessageRef message, bool tracked,
                                                          const MessageFacts& facts) {
  ready_bytes_ += message->body().size();
  resident_bytes_ += message->size();
  timed_ = timed_ || facts.time != 0;
  tracked_ += tracked ? 1 : 0;
  ++appended_;
  appended_envelopes_ += message->size() - message->body().size();
  ++fresh_;
  return messages_.emplace_back(std::move(message), facts, tracked);
}

inline bool MessageLane::has_next_entry() {
  return !returned_.empty() || has_next_fresh();
}

inline bool MessageLane::has_next_fresh() {
  if (fresh_ == 0) return false;
  const QueuePosition limit = paged_.empty() ? messages_.end() : paged_.front().first;
  if (next_fresh_ < limit) next_fresh_ = messages_.next(next_fresh_, limit);
  return next_fresh_ < limit;
}

inline MessageLane::Entry& MessageLane::take(QueuePosition& position) {
  position = peek();
  Entry& entry = *messages_.find(position);
  if (!returned_.empty()) {
    returned_.pop();
  } else {
    ++next_fresh_;
    --fresh_;
    resident_bytes_ -= entry.message->size();
  }
  ready_bytes_ -= entry.message->body().size();
  return entry;
}

inline void MessageLane::give_back(QueuePosition position, Entry& entry, std::uint64_t turn) {
  entry.set_state(State::kReturned);
  ready_bytes_ += entry.message->body().size();
  returned_.push({turn, position});
}

inline void MessageLane::departed(QueuePosition position) {
  if (!departures_.empty() && departures_.back().end() == position) {
    ++departures_.back().count;
  } else {
    departures_.push_back({position, 1});
  }
}

inline void MessageLane::erase(QueuePosition position, Entry& entry) {
  note_departure(position, entry);
  if (two_steps_ && entry.on_disk()) [[unlikely]] {
    entry.set_state(State::kLeaving);
    ++leaving_;
    leaving_bytes_ += entry.message->size();
    return;
  }
  messages_.erase(position);
}

template <typename Visit>
void MessageLane::track_all(Visit&& visit) {
  for (auto at = messages_.next(0); at != messages_.end(); at = messages_.next(at + 1)) {
    Entry& entry = *messages_.find(at);
    if (entry.on_disk()) continue;
    entry.set_tracked();
    ++tracked_;
    visit(at, entry);
  }
}

template <typename Visit>
void MessageLane::visit(QueuePosition from, Visit&& visit) {
  for (auto at = messages_.next(from); at != messages_.end(); at = messages_.next(at + 1)) {
    const Entry& entry = *messages_.find(at);
    const bool ready = entry.state() == State::kFresh || entry.state() == State::kReturned;
    if (!visit(ResidentMessage{at, entry.message, entry.facts(), ready, entry.tracked(),
                               entry.stored()})) {
      return;
    }
  }
}

}  // namespace coney
