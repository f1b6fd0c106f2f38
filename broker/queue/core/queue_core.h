#pragma once
// What a queue is, without threads, clock or I/O: messages in order, the consumers that share them,
// what is unacknowledged, what becomes too old or too much. Every call returns after it has told
// the sink what to do; the same calls give the same effects. Runs on the queue's shard only.
//
// Order: higher priority first, then first in, first out. What comes back to a classic queue goes
// to its old place; in a quorum queue it stands in front of all others, in the order of its return.
// Consumers of the highest x-priority that have room take turns, message by message.
//
// Each priority has a lane of messages (message_lane.h). The first byte of a position says which
// lane it is in, so positions of one lane are consecutive.

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <unordered_map>
#include <vector>

#include "broker/arguments/queue_settings.h"
#include "broker/arguments/stream_reading.h"
#include "broker/dead_letter/death_reason.h"
#include "broker/ids.h"
#include "broker/message/message_options.h"
#include "broker/queue/core/message_lane.h"

namespace coney {

// Says whether a consumer's connection and channel can take more; see consumer_gate.h. The core
// only carries it along.
struct ConsumerGate;

struct ConsumerOptions {
  std::shared_ptr<ConsumerGate> gate;
  bool no_ack = false;
  bool exclusive = false;
  std::int32_t priority = 0;
  std::uint32_t prefetch = 0;       // unacknowledged messages at once; 0: no limit
  bool cancel_on_failover = false;  // of a replicated queue, when another node takes the lead
};

// A message that has left the ready messages because it may not stay.
struct DeadLetter {
  QueuePosition position = 0;
  DeathReason reason{};
  bool kept = false;  // the disk has it and keeps it until QueueCore::release_dead()
  MessageFacts facts;
  MessageRef message;
};

// How a message comes back. RabbitMQ's x-acquired-count grows with the last two, its
// x-delivery-count, which the delivery limit is about, with kFailed.
enum class Return : std::uint8_t {
  kUnseen,     // it never reached a client
  kOvertaken,  // The same, but a later message may have: it is flagged, and not counted.
  kGivenBack,  // basic.nack, basic.recover, a consumer that timed out
  kFailed,     // basic.reject, a channel or connection that closed
};

// Carries out what the core decides. Called from inside the core's methods: it must not call back.
class QueueSink {
 public:
  virtual ~QueueSink() = default;
  // May `consumer` be sent a message now? False pauses it until QueueCore::resume.
  virtual bool admit(const ConsumerOptions& consumer) = 0;
  virtual void deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                       QueuePosition position, const MessageFacts& facts, MessageRef message) = 0;
  // After admit(): bytes up to which it may be sent a batch in place of one message; 0: none.
  virtual std::uint64_t room_for_batch(const ConsumerOptions& /*consumer*/) { return 0; }
  // Consecutive messages that nobody has had before.
  virtual void deliver_batch(const ConsumerKey& /*key*/, const ConsumerOptions& /*consumer*/,
                             QueuePosition /*first*/, MessageBatch&& /*messages*/) {}
  // Only while the settings name a dead letter exchange.
  virtual void dead_letter(DeadLetter letter) = 0;
  // False keeps expired and surplus messages in the queue until QueueCore::resume_deaths().
  // Rejected messages become dead letters regardless.
  virtual bool has_room_for_dead_letter() { return true; }
  // A lower bound of a message's age, in milliseconds of a monotonic clock.
  virtual std::uint64_t least_age(std::optional<ArrivalTimes::Span> /*arrival*/) { return 0; }
};

struct QueueDelivery {
  MessageRef message;
  QueuePosition position = 0;
  MessageFacts facts;
  std::uint64_t ready_left = 0;
};

class QueueCore final : private LaneOwner {
 public:
  using Level = QueueLevel;

  // Type, priorities and single active consumer are those of the first settings for good.
  explicit QueueCore(QueueSink& sink, QueueSettingsPtr settings = plain_queue_settings());
  QueueCore(const QueueCore&) = delete;
  QueueCore& operator=(const QueueCore&) = delete;

  const QueueSettings& settings() const { return *settings_; }
  // What is new about length and delivery holds at once, a TTL for messages that come.
  void change_settings(QueueSettingsPtr settings);
  // No message can have got a longer TTL than this, whatever the policies were.
  void set_declared_ttl(std::optional<std::int64_t> ttl) { declared_ttl_ = ttl; }
  // The time of all that follows, in milliseconds since 1970. Messages expire by it. It falls when
  // the clock is set back.
  void set_time(std::uint64_t now) {
    if (now + kClockTolerance < now_) [[unlikely]] {
      was_set_back_ = true;
      plausible_time_ = 0;
    }
    now_ = now;
  }
  // The same of a clock that nobody sets, in milliseconds since whenever: for what is delayed.
  void set_steady_time(std::uint64_t now) { steady_now_ = now; }
  // Time matters to messages that are there, or to this one.
  bool is_timed() const {
    for (const UpperLane& upper : upper_) {
      if (upper.lane->is_timed()) return true;
    }
    return lane_.is_timed() || !delayed_.empty();
  }
  // Time matters to what is given back.
  bool delays_retries() const { return settings_->delayed_retry != DelayedRetry::kDisabled; }
  bool has_ttl(const Message& message) const {
    return has_expiration(message) || (!plain_ && settings_->message_ttl);
  }
  // Clients see how often a message came back.
  bool shows_counts() const { return delivery_limit_ >= 0 || quorum_; }

  std::uint64_t ready_count() const;
  std::uint64_t unacked_count() const;
  std::uint64_t ready_bytes() const;
  std::uint64_t delayed_count() const { return delayed_.size(); }
  std::uint32_t consumer_count() const { return consumer_count_; }
  // Nothing is ready, and a consumer has room whose priority is not below 0, as that of a
  // federation link is.
  bool wants_more() const;
  bool has_exclusive_consumer() const { return exclusive_; }
  // The one that gets the messages of a queue with a single active consumer.
  const ConsumerKey* active_consumer() const;
  // This one was it under another leader. Nothing when there is no such consumer.
  void go_on_with(const ConsumerKey& consumer);

  // Must a message with such a body be refused (overflow reject-publish)?
  bool refuses(std::size_t body_bytes) const {
    return limited_ && settings_->overflow != Overflow::kDropHead && is_full_for(body_bytes);
  }
  // A tracked message is one that the disk has as well: see MessageLane::departures(). `facts`:
  // what it brings along from another queue; its time is set here.
  QueuePosition publish(MessageRef message, bool tracked = false, MessageFacts facts = {});
  // Nothing is to be decided about a message that has no time to live of its own.
  bool takes_batches() const { return plain_ && !limited_ && !is_timed(); }
  // As publish() for each of them. REQUIRES: takes_batches(), and none has one.
  QueuePosition publish_batch(std::span<MessageRef> messages, bool tracked);
  // A consumer that does not acknowledge waits for the next message.
  bool gives_away();
  // publish() in two steps, tracked: which level it belongs to and when it expires, which goes into
  // `facts`; then that it is there.
  Level judge(const Message& message, MessageFacts& facts) const;
  QueuePosition place(Level level, MessageRef message, const MessageFacts& facts);
  // Instead, of a duplicate: it has its position, and leaves before anybody gets it.
  void place_and_remove(Level level, MessageRef message, const MessageFacts& facts);
  // Messages between the two steps count where publishes are refused.
  void set_under_way(std::uint64_t count, std::uint64_t bytes) {
    under_way_ = count;
    under_way_bytes_ = bytes;
  }
  // Such a message does not count, because it never waits in the queue. Both come from judge().
  bool will_expire_on_arrival(QueueLevel level, const MessageFacts& facts);
  // A message that refuses() is about: it goes to the dead letter exchange.
  void refuse(MessageRef message);

  // REQUIRES: no consumer with this key. It gets nothing before the first resume(), so that its
  // channel can announce it first.
  void subscribe(const ConsumerKey& key, const ConsumerOptions& options);
  // The consumer gets nothing more; what it has not acknowledged stays with its channel.
  // False when there is no such consumer.
  bool cancel(const ConsumerKey& key);
  // The sink would admit the consumer again.
  void resume(const ConsumerKey& key);

  // basic.get. With `no_ack` the message leaves the queue. nullopt also when the next message is
  // paged out. REQUIRES: !is_at_horizon() after expire().
  std::optional<QueueDelivery> get(bool no_ack, bool even_paused = false);

  // Of a queue that relays, where the time of a message is the end of its step (delay_ladder.h):
  // one whose time has come, as get() with an acknowledgement.
  std::optional<QueueDelivery> take_due();
  std::optional<std::uint64_t> next_due();

  // Settling of `count` consecutive positions; positions that are not unacked are passed over.
  void acknowledge(QueuePosition first, std::uint64_t count);
  // `how` as if they came back. RabbitMQ marks what basic.reject kills as redelivered, not what
  // basic.nack does.
  void reject(QueuePosition first, std::uint64_t count, Return how);
  // `more`: others come back together with these, in calls that follow at once. Before the last of
  // them nothing is delivered.
  void requeue(QueuePosition first, std::uint64_t count, Return how, bool more = false);
  // Whether a client may have seen a later message than these unacknowledged ones.
  bool is_overtaken(QueuePosition first, std::uint64_t count);
  // Dead letters that must arrive and have not, which count where publishes are refused: else
  // nothing would hold up their growth.
  void set_pending_letters(std::uint64_t count, std::uint64_t bytes) {
    pending_letters_ = count;
    pending_bytes_ = bytes;
  }
  // A dead letter that was kept need not be kept any longer.
  void release_dead(QueuePosition position);

  // Drops every ready message, returns how many.
  std::uint64_t purge();
  // Drops those of these (ascending) that are ready and in memory, returns how many.
  std::uint64_t remove(Level level, const std::vector<ReadyMessage>& messages);
  // While it is paused nobody is delivered anything, and get() gives nothing but to who insists.
  void pause(bool paused);
  bool is_paused() const { return paused_; }
  // While it is held no ready message leaves but by remove() and purge().
  void hold(bool held);
  bool is_held() const { return held_; }
  // Of a replicated queue: while another replica leads, or may lead, nothing is decided here.
  void lead(bool leads);
  // As lead(true), but waiting consumers are first offered what had not expired at `time`.
  void lead_as_of(std::uint64_t time);
  bool leads() const { return leads_; }
  // Another replica decides now: there are no consumers here any more, and nothing that they have.
  void start_over();
  // A client has this message already; null: it has no consumer. False: the message is gone, or
  // another client has it. REQUIRES: !leads(), until end_claims() has followed.
  bool claim(QueuePosition position, const ConsumerKey* consumer);
  void end_claims();
  // Forgets all messages, too.
  void clear();
  // What became of an unacked message, and who has it; null: no consumer.
  enum class Whose : std::uint8_t { kClients, kDelayed, kDead };
  Whose whose(const MessageLane::Entry& entry) const;
  const ConsumerKey* holder(const MessageLane::Entry& entry) const;
  // Lets go of what is too old, and gives what was delayed another try.
  void expire();
  // When expire() will have something to do, by either clock; nullopt: not by itself.
  std::optional<std::uint64_t> next_expiry();
  std::optional<std::uint64_t> next_retry() const;
  // Messages that may not stay are still ready, because earlier ones take too much memory.
  // Consumers get nothing while an expired message is at the head.
  bool defers_deaths() const { return defers_deaths_; }
  bool has_room_for_deaths();
  void resume_deaths();
  bool has_expired_head();
  // The keys of all consumers, in no order.
  std::vector<ConsumerKey> consumers() const;
  struct Subscription {
    ConsumerKey key;
    ConsumerOptions options;
    bool has_room = false;  // else resume() is to come
    // Of a stream: what it is to get next, and how many it has not settled.
    std::optional<StreamReading> reading{};
    std::uint64_t unsettled = 0;
  };
  std::vector<Subscription> subscriptions() const;  // in their order
  // Somebody has yet to say that a dead letter may go.
  bool keeps_dead() const { return dead_ != 0; }
  // Gives back memory that an idle queue does not need.
  void compact();
  // See MessageLane.
  void leave_in_two_steps();

  // ---- lanes ----

  MessageLane& lane(Level level);  // made when it is not there
  const MessageLane& lowest_lane() const { return lane_; }
  // The one that a position lies in, which is there.
  MessageLane& lane_of(QueuePosition position) {
    return level_of(position) == 0 ? lane_ : lane(level_of(position));
  }
  Level level_for(const Message& message) const;
  std::size_t lane_count() const { return 1 + upper_.size(); }
  bool has_priorities() const { return !upper_.empty(); }
  // Calls visit(Level, MessageLane&) for every lane that there is, highest first.
  template <typename Visit>
  void for_each_lane(Visit&& visit);
  // Something is ready, but the next message is paged out.
  bool is_stalled();
  // The next message may not go to a client yet. horizon_moved() follows when it may.
  bool is_at_horizon();
  void horizon_moved() { dispatch(); }
  // The message that is next; null when there is none or it is paged out.
  const Message* head();

 private:
  using Entry = MessageLane::Entry;
  using State = MessageLane::State;

  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    std::uint64_t number = 0;  // in order of subscription
    std::uint32_t unacked = 0;
    bool alive = true;                               // false: cancelled, still has unacked messages
    bool paused = false;                             // the sink refused it
    bool listed = false;                             // stands in its level's turns
    std::uint32_t next_turn = 0, previous_turn = 0;  // while listed
    bool has_room() const {
      return options.no_ack || options.prefetch == 0 || unacked < options.prefetch;
    }
  };

  // Who holds an unacked message beside consumers.
  static constexpr std::uint32_t kNobody = 0xFFFFFFFF;   // basic.get
  static constexpr std::uint32_t kDead = 0xFFFFFFFE;     // until release_dead()
  static constexpr std::uint32_t kDelayed = 0xFFFFFFFD;  // until it is tried again

  static constexpr std::uint64_t kClockTolerance = 1000;  // Milliseconds.

  static bool is_nobodys(std::uint32_t holder) { return holder == kDead || holder == kDelayed; }
  static bool is_with_client(const Entry* entry) {
    return entry && entry->state() == State::kUnacked && !is_nobodys(entry->holder);
  }

  // Consumers of one priority that may be sent something: a ring of Consumer::next_turn.
  struct Turns {
    std::uint32_t front = kNobody;
    bool empty() const { return front == kNobody; }
  };

  // Given back, and to be ready again at a time.
  struct Delayed {
    std::uint64_t time = 0;
    QueuePosition position = 0;
    auto operator<=>(const Delayed&) const = default;
  };

  struct UpperLane {
    Level level;
    std::unique_ptr<MessageLane> lane;
  };

  // Messages
  QueuePosition append(MessageLane& to, Level level, MessageRef&& message, bool tracked,
                       const MessageFacts& facts);
  void lane_has_more() override;
  void dispatch();
  MessageLane* find_lane(Level level);
  MessageLane* next_lane();
  MessageLane* next_upper_lane();
  MessageLane* first_returned();
  MessageLane* first_due();
  Level lane_level(const MessageLane& lane) const;
  void take_settings(QueueSettingsPtr settings);
  std::uint64_t expiry_of(const Message& message) const;
  bool is_expired(MessageLane& lane, std::uint64_t by);
  std::uint64_t due_time(MessageLane& lane);
  std::optional<std::uint64_t> longest_stay(const MessageLane& lane, const Message& message) const;
  bool let_die(MessageLane& lane, DeathReason reason);
  void die(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason);
  bool is_full_for(std::size_t body_bytes) const;
  std::uint64_t beyond_credit(std::uint64_t count) const;
  bool is_too_long(std::uint64_t count, std::uint64_t bytes) const;
  bool drop_paged();
  void shorten();
  void drop_what_may_not_stay();
  void stop_or_go_on();
  void serve_again();
  static void note_return(Entry& entry, Return how);
  std::uint64_t delay_of(const Entry& entry, Return how) const;
  void try_delayed_again();
  void give_back(MessageLane& lane, QueuePosition place, Entry& entry, Return how);
  void make_ready(MessageLane& lane, QueuePosition place, Entry& entry);
  template <typename Visit>
  void for_each_unacked(QueuePosition first, std::uint64_t count, Visit&& visit);

  // Consumers
  Turns* next_turns();
  void deliver_next(MessageLane& lane, Turns& turns);
  void deliver_batch(MessageLane& lane, std::uint32_t index, std::uint64_t bytes);
  void push_turn(Turns& turns, std::uint32_t index);
  void remove_turn(Turns& turns, std::uint32_t index);
  void list(std::uint32_t index);
  void unlist(std::uint32_t index);
  std::uint32_t find_consumer(const ConsumerKey& key) const;
  void settled(std::uint32_t consumer, std::uint64_t count);
  void release_consumer(std::uint32_t index);
  void choose_active();
  std::uint32_t best_consumer() const;
  bool is_superseded() const;

  struct KeyHash {
    std::size_t operator()(const ConsumerKey& key) const;
  };

  QueueSink& sink_;
  QueueSettingsPtr settings_;
  const bool quorum_, single_active_, relays_;
  bool limited_ = false;  // the settings limit the length
  bool plain_ = false;    // one priority, and no TTL but messages' own
  std::int64_t delivery_limit_ = -1;
  std::uint64_t now_ = 0, steady_now_ = 0;

  MessageLane lane_;              // of level 0: all messages of most queues
  std::vector<UpperLane> upper_;  // the others, highest first
  std::uint64_t returns_ = 0;     // to a quorum queue, so far
  std::uint64_t dead_ = 0;        // kept until release_dead()
  std::uint64_t pending_letters_ = 0, pending_bytes_ = 0;
  std::uint64_t under_way_ = 0, under_way_bytes_ = 0;
  std::optional<QueuePosition> arriving_;  // During place().
  std::priority_queue<Delayed, std::vector<Delayed>, std::greater<>> delayed_;

  std::vector<Consumer> consumers_;
  std::vector<std::uint32_t> free_consumers_;
  std::unordered_map<ConsumerKey, std::uint32_t, KeyHash> alive_;  // indices
  std::map<std::int32_t, Turns, std::greater<>> turns_;            // by priority, highest first
  std::uint64_t subscriptions_ = 0;                                // so far
  std::uint32_t consumer_count_ = 0;
  std::uint32_t active_ = kNobody;  // of a queue with a single active consumer
  bool exclusive_ = false;
  bool paused_ = false, held_ = false, leads_ = true;
  bool idle_ = false;     // held, or another leads
  bool stopped_ = false;  // idle or paused
  bool two_steps_ = false;
  bool defers_deaths_ = false;

  // For due_time().
  bool was_set_back_ = false;
  std::uint64_t plausible_time_ = 0;  // The last time of a message that has passed the check.
  std::optional<std::int64_t> declared_ttl_, longest_ttl_;
};

template <typename Visit>
void QueueCore::for_each_lane(Visit&& visit) {
  for (UpperLane& upper : upper_) visit(upper.level, *upper.lane);
  visit(Level{0}, lane_);
}

}  // namespace coney
