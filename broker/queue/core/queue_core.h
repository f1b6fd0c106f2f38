#pragma once
// What a queue is, without threads, clock or I/O: messages in order, the consumers that share them,
// what is unacknowledged, what becomes too old or too much. Every call returns after it has told
// the sink what to do; the same calls give the same effects. Runs on the queue's shard only.
//
// Order: higher priority first, then first in, first out. What comes back to a classic queue goes
// to its old place; in a quorum queue it stands in front of all others, in the order of its return.
// Consumers of the highest x-priority that have room take turns, message by message.
//
// The state is in six parts: the messages (LaneSet), the choice of the next one (MessageChoice),
// the consumers (ConsumerTable), the time to live (ExpiryClock), the length (LengthLimit) and the
// retries (DelayedRetries). This class has the decisions that involve several of them.

#include <cstdint>
#include <list>
#include <optional>
#include <span>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/arguments/queue_settings.h"
#include "broker/model/dead_letter/death_reason.h"
#include "broker/model/message/message_options.h"
#include "broker/queue/core/consumer_table.h"
#include "broker/queue/core/delayed_retries.h"
#include "broker/queue/core/expiry_clock.h"
#include "broker/queue/core/holders.h"
#include "broker/queue/core/lane_set.h"
#include "broker/queue/core/length_limit.h"
#include "broker/queue/core/message_choice.h"
#include "broker/queue/core/queue_sink.h"

namespace coney {

// How a message comes back. RabbitMQ's x-acquired-count grows with the last two, its
// x-delivery-count, which the delivery limit is about, with kFailed.
enum class Return : std::uint8_t {
  kUnseen,     // it never reached a client
  kOvertaken,  // The same, but a later message may have: it is flagged, and not counted.
  kGivenBack,  // basic.nack, basic.recover, a consumer that timed out
  kFailed,     // basic.reject, a channel or connection that closed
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
  using Subscription = ConsumerTable::Subscription;

  // Type, priorities and single active consumer are those of the first settings for good.
  explicit QueueCore(QueueSink& sink, QueueSettingsPtr settings = plain_queue_settings());
  QueueCore(const QueueCore&) = delete;
  QueueCore& operator=(const QueueCore&) = delete;

  // Whoever moves the horizon of a lane calls horizon_moved() afterwards.
  LaneSet& lanes() { return lanes_; }
  const LaneSet& lanes() const { return lanes_; }
  void horizon_moved() { dispatch(); }
  const ConsumerTable& consumers() const { return consumers_; }
  MessageChoice& choice() { return choice_; }
  const MessageChoice& choice() const { return choice_; }
  // See MessageChoice::announced().
  void announced(std::uint64_t end);

  const QueueSettings& settings() const { return *settings_; }
  // What is new about length and delivery holds at once, a TTL for messages that come.
  void change_settings(QueueSettingsPtr settings);
  // No message can have got a longer TTL than this, whatever the policies were.
  void set_declared_ttl(std::optional<std::int64_t> ttl) { clock_.set_declared_ttl(ttl); }
  // The time of all that follows, in milliseconds since 1970. Messages expire by it. It falls when
  // the clock is set back.
  void set_time(std::uint64_t now) {
    clock_.set(now);
    choice_.set_time(now);
  }
  // The same of a clock that nobody sets, in milliseconds since whenever: for what is delayed.
  void set_steady_time(std::uint64_t now) { retries_.set_time(now); }
  // Time matters to messages that are there, or to this one.
  bool is_timed() const { return lanes_.is_timed() || !retries_.empty() || choice_.has_rules(); }
  // Time matters to what is given back.
  bool delays_retries() const { return settings_->delayed_retry != DelayedRetry::kDisabled; }
  bool has_ttl(const Message& message) const { return has_expiration(message) || !lacks_ttl_; }
  // Clients see how often a message came back.
  bool shows_counts() const { return delivery_limit_ >= 0 || quorum_; }
  // A consumer with link credit sees the failed deliveries in any queue.
  DeliveryCounts counts_for(const ConsumerOptions& consumer, DeliveryCounts counts) const {
    if (counts == DeliveryCounts{} || shows_counts()) [[likely]]
      return counts;
    return {.returned = consumer.has_link_credit ? counts.returned : 0};
  }

  std::uint64_t ready_count() const {
    return lanes_.ready_count() +
           (choice_.has_rules() ? lanes_.parked_count() - choice_.waiting_count() : 0);
  }
  std::uint64_t unacked_count() const { return lanes_.unacked_count() - dead_ - retries_.size(); }
  // As in RabbitMQ, this includes the bodies of delayed messages.
  std::uint64_t ready_bytes() const {
    return lanes_.ready_bytes() + delayed_bytes_ +
           (choice_.has_rules() ? lanes_.parked_bytes() : 0);
  }
  // The messages that wait for a retry or for their delivery time.
  std::uint64_t delayed_count() const { return retries_.size() + choice_.waiting_count(); }
  // A length limit is about this number.
  std::uint64_t length() const {
    return lanes_.ready_count() + retries_.size() +
           (choice_.has_rules() ? lanes_.parked_count() : 0);
  }
  // A consumer has room for the next message, or a length limit would drop that message.
  bool wants_next() const {
    return (!paused_ && consumers_.has_listed(INT32_MIN)) ||
           (limit_.drops_head() && limit_.is_exceeded_by(length(), ready_bytes()));
  }
  bool deliveries_close_groups() const { return !consumers_.is_none_acknowledging(); }
  // Hollow messages have died, and wait for their contents.
  bool has_dying() const { return !dying_.empty(); }
  // Nothing is ready, and a consumer has room whose priority is not below 0, as that of a
  // federation link is.
  bool wants_more() const { return !paused_ && ready_count() == 0 && consumers_.has_listed(0); }
  // This was the single active consumer under another leader. An unknown consumer is ignored.
  void go_on_with(const ConsumerKey& consumer) { consumers_.make_active(consumer); }

  // Must a message with such a body be refused (overflow reject-publish)?
  bool refuses(std::size_t body_bytes) {
    return limit_.refuses_publishes() && is_full_for(body_bytes);
  }
  // Whether such a body would make the queue drop a message from its head.
  bool would_drop_for(std::size_t body_bytes) const;
  // A tracked message is one that the disk has as well: see MessageLane::departures(). `facts`:
  // what it brings along from another queue; its time is set here.
  QueuePosition publish(MessageRef message, bool tracked = false, MessageFacts facts = {});
  // Only the level is to be decided about a message that has no time to live of its own.
  bool takes_batches() const { return lacks_ttl_ && !limit_.is_set() && !is_timed(); }
  // As publish() for each of them. REQUIRES: takes_batches(), none has one, and all belong to one
  // level.
  QueuePosition publish_batch(std::span<MessageRef> messages, bool tracked);
  // A consumer that does not acknowledge waits for the next message.
  bool gives_away();
  // publish() in two steps, tracked: which level it belongs to and when it expires, which goes into
  // `facts`; then that it is there.
  Level judge(const Message& message, MessageFacts& facts) const;
  Level level_for(const Message& message) const;
  QueuePosition place(Level level, MessageRef message, const MessageFacts& facts);
  // Instead, of a duplicate: it has its position, and leaves before anybody gets it.
  void place_and_remove(Level level, MessageRef message, const MessageFacts& facts);
  // Messages between the two steps count where publishes are refused.
  void set_under_way(std::uint64_t count, std::uint64_t bytes) {
    limit_.set_under_way({count, bytes});
  }
  // Such a message does not count, because it never waits in the queue. Both come from judge().
  bool will_expire_on_arrival(QueueLevel level, const MessageFacts& facts);
  // A message that refuses() is about: it goes to the dead letter exchange.
  void refuse(MessageRef message);

  // REQUIRES: no consumer with this key. It gets nothing before the first resume(), so that its
  // channel can announce it first.
  void subscribe(const ConsumerKey& key, const ConsumerOptions& options,
                 const LinkCredit& link = {}) {
    consumers_.add(key, options, link);
  }
  // The consumer gets nothing more; what it has not acknowledged stays with its channel.
  // False when there is no such consumer.
  bool cancel(const ConsumerKey& key, Outstanding held = Outstanding::kKept);
  // The sink would admit the consumer again.
  void resume(const ConsumerKey& key);

  // ---- link credit; a consumer that is unknown or has none is ignored ----
  // Returns whether the grant brings a new question. This delivers nothing, so the sink may call
  // it. use_grants() has to follow.
  bool grant(const ConsumerKey& key, const LinkGrant& grant);
  void use_grants() { dispatch(); }
  bool has_question(const ConsumerKey& key) const;
  // Returns nullopt while a drain waits for deliveries. REQUIRES: has_question(key)
  std::optional<LinkNotice> answer_question(const ConsumerKey& key);

  // Precedes get() while the queue sorts. Returns false if the answer has to wait for the disk.
  bool prepare_get(bool even_paused);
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
  // The messages have reached no client. One is flagged if a client may have seen a later one.
  void return_unseen(QueuePosition first, std::uint64_t count, bool more = false);
  // Like requeue() of one message, which waits for so many milliseconds whatever the settings say.
  void schedule(QueuePosition position, Return how, std::uint64_t delay);
  // A ready message was scheduled before a restart or a change of leader, and has to wait again.
  void schedule_again(QueuePosition position, std::uint64_t delay) {
    retries_.expect(position, delay);
  }
  void reschedule(const DelayedRetries::DelayOf& delay_of) { retries_.reschedule(delay_of); }
  // Whether a client holds the message.
  bool is_with_client(QueuePosition position);
  // Dead letters that must arrive and have not, which count where publishes are refused: else
  // nothing would hold up their growth.
  void set_pending_letters(std::uint64_t count, std::uint64_t bytes) {
    limit_.set_pending_letters({count, bytes});
  }
  // A dead letter that was kept need not be kept any longer.
  void release_dead(QueuePosition position);

  // Drops every ready or delayed message, returns how many.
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
  void end_claims() { lanes_.end_claims(); }
  // Forgets all messages, too.
  void clear();
  // What became of an unacked message, and who has it; null: no consumer.
  enum class Whose : std::uint8_t { kClients, kDelayed, kDead, kAnnounced };
  Whose whose(const MessageLane::Entry& entry) const;
  const ConsumerKey* holder(const MessageLane::Entry& entry) const;
  // Lets go of what is too old, and gives what was delayed another try.
  void expire();
  // Delivers what the passing of time, or a message that has left, allows under the rules.
  void follow_rules() {
    if (choice_.has_rules()) [[unlikely]]
      dispatch();
  }
  // When expire() will have something to do, by either clock; nullopt: not by itself.
  std::optional<std::uint64_t> next_expiry();
  std::optional<std::uint64_t> next_retry() const { return retries_.next_time(); }
  // Messages that may not stay are still ready, because earlier ones take too much memory.
  // Consumers get nothing while an expired message is at the head.
  bool defers_deaths() const { return defers_deaths_; }
  bool has_room_for_deaths();
  void resume_deaths();
  bool has_expired_head();
  // Somebody has yet to say that a dead letter may go.
  bool keeps_dead() const { return dead_ != 0; }

 private:
  using Entry = MessageLane::Entry;
  using State = MessageLane::State;

  static constexpr std::uint32_t kNobody = ConsumerTable::kNobody;

  static bool is_with_client(const Entry* entry) {
    return entry && entry->state() == State::kUnacked && holders::is_client(entry->holder);
  }

  QueuePosition append(MessageLane& to, Level level, MessageRef&& message, bool tracked,
                       const MessageFacts& facts);
  void lane_has_more() override;
  void lane_has_read(const Message& message) override { choice_.note(message, leads_); }
  void lane_has_lost(MessageLane& lane, QueuePosition place) override;
  bool is_overtaken(QueuePosition first, std::uint64_t count);
  std::uint64_t count_before_seen(QueuePosition first, std::uint64_t count);
  void dispatch();
  void dispatch_by_rules();
  template <bool has_rules>
  void deliver_all();
  bool offer_next();
  bool is_too_old(Candidate message);
  void dispatch_as_of(std::uint64_t time);
  template <bool has_rules>
  void deliver_next(MessageLane& lane, ConsumerTable::Ring& ring);
  void deliver_batch(MessageLane& lane, ConsumerTable::Index index, std::uint64_t bytes);
  MessageLane* first_due();
  void take_settings(QueueSettingsPtr settings);
  std::uint64_t expiry_of(const Message& message) const;
  bool let_die(Candidate message, DeathReason reason);
  void die(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason);
  void die_now(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason);
  void finish_deaths();
  void set_delayed(Entry& entry);
  bool is_full_for(std::size_t body_bytes);
  bool consumers_await_disk();
  std::uint64_t beyond_credit(std::uint64_t count) const;
  bool drop_paged();
  void make_ready(MessageLane& lane, QueuePosition place, Entry& entry, bool was_seen = true);
  void shorten();
  void shorten_after_return();
  bool is_too_long() const;
  void displace_heads(std::uint32_t returns);
  void drop_displaced();
  void drop_what_may_not_stay();
  void stop_or_go_on();
  void serve_again();
  static void note_return(Entry& entry, Return how);
  std::uint64_t delay_of(const Entry& entry, Return how) const;
  void try_delayed_again();
  bool survives_return(MessageLane& lane, QueuePosition place, Entry& entry, Return how);
  void give_back(MessageLane& lane, QueuePosition place, Entry& entry, Return how);
  bool sets_next_aside(MessageLane& lane);
  bool is_measuring();
  void set_scheduled_aside();
  ConsumerTable::Index find_link(const ConsumerKey& key) const;
  template <typename Visit>
  void for_each_unacked(QueuePosition first, std::uint64_t count, Visit&& visit);

  QueueSink& sink_;
  QueueSettingsPtr settings_;
  const bool quorum_, relays_;
  bool lacks_ttl_ = false;  // Only messages with their own TTL expire.
  bool paused_ = false, held_ = false, leads_ = true;
  bool idle_ = false;     // held, or another leads
  bool stopped_ = false;  // idle or paused
  bool defers_deaths_ = false;
  bool owes_offer_ = false;  // The last dispatch left a message that a client had room for.
  // The returns since the last shorten_after_return() that may each displace a head.
  std::uint32_t displacing_returns_ = 0;
  std::int64_t delivery_limit_ = -1;
  std::uint64_t dead_ = 0;                 // kept until release_dead()
  std::optional<QueuePosition> arriving_;  // During place().
  // The earliest expiry among the messages that have arrived while consumers awaited the disk.
  std::uint64_t kept_waiting_from_ = UINT64_MAX;

  LaneSet lanes_;
  MessageChoice choice_;
  ConsumerTable consumers_;
  ExpiryClock clock_;
  LengthLimit limit_;
  DelayedRetries retries_;
  std::uint64_t delayed_bytes_ = 0;
  std::list<std::pair<QueuePosition, DeathReason>> dying_;
};

}  // namespace coney
