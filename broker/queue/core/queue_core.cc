#include "broker/queue/core/queue_core.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/queue/core/delay_ladder.h"
#include "broker/queue/core/message_sorter.h"

namespace coney {
namespace {

// Quorum queues have these without being asked, as in RabbitMQ 4.
constexpr QueueCore::Level kQuorumHighest = 31, kQuorumUsual = 4;

ConsumerTable::Sharing sharing_of(const QueueSettings& settings) {
  using Sharing = ConsumerTable::Sharing;
  if (!settings.single_active_consumer) return Sharing::kTurns;
  return settings.type == QueueType::kQuorum ? Sharing::kSingleActiveByPriority
                                             : Sharing::kSingleActive;
}

}  // namespace

// ---- settings ----

QueueCore::QueueCore(QueueSink& sink, QueueSettingsPtr settings)
    : sink_(sink),
      settings_(std::move(settings)),
      quorum_(settings_->type == QueueType::kQuorum),
      relays_(settings_->relays()),
      lanes_(*this, quorum_),
      choice_(lanes_, sink, *settings_),
      consumers_(sharing_of(*settings_)),
      clock_(lanes_, sink, relays_),
      limit_(quorum_) {
  take_settings(settings_);
}

void QueueCore::take_settings(QueueSettingsPtr settings) {
  settings_ = std::move(settings);
  clock_.note_ttl(settings_->message_ttl);
  limit_.take_settings(*settings_);
  choice_.take_settings(*settings_);
  lacks_ttl_ = !settings_->message_ttl;
  delivery_limit_ =
      settings_->delivery_limit.value_or(quorum_ ? QueueSettings::kQuorumDeliveryLimit : -1);
}

void QueueCore::change_settings(QueueSettingsPtr settings) {
  const bool had_rules = choice_.has_rules();
  take_settings(std::move(settings));
  if (had_rules || choice_.has_rules()) dispatch();
  shorten();
}

QueueCore::Level QueueCore::level_for(const Message& message) const {
  if (settings_->is_of_exchange()) return 0;
  if (quorum_) return std::min(message_priority(message).value_or(kQuorumUsual), kQuorumHighest);
  if (settings_->max_priority == 0) return 0;
  const std::int64_t priority = message_priority(message).value_or(0);
  return static_cast<Level>(std::min(priority, settings_->max_priority));
}

// ---- messages in ----

std::uint64_t QueueCore::expiry_of(const Message& message) const {
  auto ttl = settings_->message_ttl;
  if (has_expiration(message)) {
    const auto own = message_expiration(message);
    if (own && (!ttl || *own < *ttl)) ttl = own;
  }
  return ttl ? clock_.now() + static_cast<std::uint64_t>(*ttl) : 0;
}

// Of every message: it becomes a part of both that call it.
inline QueuePosition QueueCore::append(MessageLane& to, Level level, MessageRef&& message,
                                       bool tracked, const MessageFacts& facts) {
  choice_.note(*message, leads_);
  const QueuePosition place = to.append(std::move(message), tracked, facts);
  if (!consumers_.empty() || choice_.has_rules()) dispatch();
  if (limit_.is_set() || is_timed()) [[unlikely]] {
    if (facts.time != 0 && consumers_await_disk())
      kept_waiting_from_ = std::min(kept_waiting_from_, facts.time);
    drop_what_may_not_stay();
  }
  return at_level(level, place);
}

QueuePosition QueueCore::publish(MessageRef message, bool tracked, MessageFacts facts) {
  MessageLane* to = &lanes_.lowest();
  Level level = 0;
  facts.time = 0;
  if (!lacks_ttl_ || quorum_ || settings_->max_priority != 0 || has_expiration(*message)) {
    level = judge(*message, facts);
    to = &lanes_.at(level);
  }
  return append(*to, level, std::move(message), tracked, facts);
}

QueuePosition QueueCore::publish_batch(std::span<MessageRef> messages, bool tracked) {
  assert(takes_batches());
  const Level level = level_for(*messages.front());
  const QueuePosition first = lanes_.at(level).append(messages, tracked);
  if (!consumers_.empty()) dispatch();
  return at_level(level, first);
}

bool QueueCore::gives_away() {
  const ConsumerTable::Ring* ring = consumers_.next_ring();
  return ring && consumers_.options(ring->front).no_ack;
}

QueueCore::Level QueueCore::judge(const Message& message, MessageFacts& facts) const {
  if (relays_) {
    const DelayStep step = next_delay_step(wait_of(message), facts.time, clock_.now());
    facts.time = step.until;
    return step.level;
  }
  facts.time = expiry_of(message);
  return level_for(message);
}

QueuePosition QueueCore::place(Level level, MessageRef message, const MessageFacts& facts) {
  MessageLane& to = lanes_.at(level);
  arriving_ = at_level(level, to.end());
  const QueuePosition position = append(to, level, std::move(message), true, facts);
  arriving_.reset();
  return position;
}

void QueueCore::place_and_remove(Level level, MessageRef message, const MessageFacts& facts) {
  remove(level, {{.position = lanes_.at(level).append(std::move(message), true, facts)}});
}

// In RabbitMQ's order, which decides of what a message has died that is too much and too old.
void QueueCore::drop_what_may_not_stay() {
  if (!quorum_) shorten();
  expire();
  if (quorum_) shorten();
}

// Had the budget not evicted this short queue, its consumers would have got messages by now. That
// must not make other messages expire or exceed a length limit.
bool QueueCore::consumers_await_disk() {
  constexpr std::uint64_t kShort = 1024;
  return !stopped_ && lanes_.is_stalled() && ready_count() <= kShort && beyond_credit(1) == 0;
}

bool QueueCore::is_full_for(std::size_t body_bytes) {
  const LengthLimit::Amount& under_way = limit_.under_way();
  const std::uint64_t count = length() + under_way.count;
  const std::uint64_t bytes = ready_bytes() + under_way.bytes;
  if (!limit_.is_full_for({count, bytes}, body_bytes)) return false;
  // In a replicated queue, ready messages may only be waiting for the horizon.
  if (under_way.count == 0 && !lanes_.leaves_in_two_steps() && !consumers_await_disk()) return true;
  const std::uint64_t left = retries_.size() + beyond_credit(count - retries_.size());
  return left == count || limit_.is_full_for({left, bytes / count * left}, body_bytes);
}

bool QueueCore::would_drop_for(std::size_t body_bytes) const {
  if (!limit_.drops_head()) return false;
  const std::uint64_t count = length() + limit_.under_way().count + 1;
  return limit_.is_exceeded_by(count, ready_bytes() + limit_.under_way().bytes + body_bytes) &&
         (count > 1 || beyond_credit(1) != 0);
}

// Of so many messages, a queue without replicas would already have delivered those that its
// consumers have room for. Returns the number of the others.
std::uint64_t QueueCore::beyond_credit(std::uint64_t count) const {
  if (paused_ || held_) return count;  // A new leader is about to deliver.
  if (!choice_.has_rules()) return consumers_.beyond_credit(count);
  // Under a rate, at most one message is sure to go at once.
  const std::uint64_t most = settings_->delivery_interval == 0
                                 ? count
                                 : std::min<std::uint64_t>(count, ready_count() == 0 ? 1 : 0);
  const std::uint64_t under_way = limit_.under_way().count;
  const std::uint64_t hindered =
      lanes_.parked_count() +
      (choice_.sorter() ? under_way - choice_.sorter()->unhindered_of(under_way) : 0);
  const std::uint64_t free = std::min(most, count - std::min(count, hindered));
  return count - free +
         std::min(free, consumers_.beyond_credit(free + choice_.announcements().size()));
}

// Only the message at the head of a queue expires.
bool QueueCore::will_expire_on_arrival(QueueLevel level, const MessageFacts& facts) {
  if (!limit_.is_set() || facts.time == 0 || facts.time > clock_.now() || relays_) return false;
  if (settings_->dead_letters_must_arrive()) return false;  // It then waits as a dead letter.
  std::uint64_t ahead = limit_.under_way().count;
  lanes_.for_each([&](Level other, const MessageLane& lane) {
    const std::uint64_t returned = lane.ready_count() - lane.fresh_count();
    ahead += other >= level ? lane.ready_count() + lane.parked_count() : quorum_ ? returned : 0;
  });
  // The consumers' credit goes to the earlier messages first, whatever their priority.
  return beyond_credit(ahead) == 0 &&
         beyond_credit(ready_count() + limit_.under_way().count + 1) != 0;
}

void QueueCore::refuse(MessageRef message) {
  if (settings_->overflow != Overflow::kRejectPublishDlx || !settings_->dead_letter_exchange)
    return;
  sink_.dead_letter({0, DeathReason::kMaxLength, false, {}, std::move(message)});
}

// ---- messages out ----

void QueueCore::lane_has_more() {
  constexpr std::uint64_t kLongestRead = 1000;  // Milliseconds.
  finish_deaths();
  drop_displaced();
  dispatch_as_of(std::max(kept_waiting_from_, clock_.now() - std::min(clock_.now(), kLongestRead)));
  if (!consumers_await_disk()) kept_waiting_from_ = UINT64_MAX;
  if (limit_.is_set()) shorten();
  if (choice_.sorter()) expire();
}

void QueueCore::dispatch_as_of(std::uint64_t time) {
  const std::uint64_t now = clock_.now();
  clock_.assume(std::min(now, time));
  dispatch();
  clock_.assume(now);
}

// A TTL of 0 still lets a message go to who waits for it, however long its commit has taken.
bool QueueCore::is_too_old(Candidate message) {
  const std::uint64_t time = message.lane->find(message.place)->time();
  return time != 0 && time < clock_.now() &&
         arriving_ != lanes_.position(*message.lane, message.place);
}

void QueueCore::dispatch() {
  if (choice_.has_rules()) [[unlikely]]
    return dispatch_by_rules();
  if (!stopped_) [[likely]]
    deliver_all<false>();
}

template <bool has_rules>
inline void QueueCore::deliver_all() {
  while (MessageLane* lane = has_rules ? choice_.next() : lanes_.next()) {
    ConsumerTable::Ring* ring = consumers_.next_ring();
    if (!ring || (lanes_.leaves_in_two_steps() && lane->is_at_horizon())) return;
    if (retries_.expects_any() && sets_next_aside(*lane)) [[unlikely]]
      continue;
    if (lane->is_timed() && is_too_old({lane, lane->peek()})) {
      if (!let_die({lane, lane->peek()}, DeathReason::kExpired)) return;
    } else if (!has_rules || choice_.may_deliver()) {
      deliver_next<has_rules>(*lane, *ring);
    } else {
      return;
    }
  }
}

[[gnu::noinline]] void QueueCore::dispatch_by_rules() {
  const auto is_wanted = [this] {
    const std::uint64_t offered = choice_.offered_count();
    return (offered == 0 && choice_.sorter()->has_getter()) ||
           (!paused_ && consumers_.beyond_credit(offered + 1) == 0);
  };
  do {
    choice_.update(leads_);
    if (!stopped_) deliver_all<true>();
  } while (!idle_ && choice_.sorter() && is_wanted() && offer_next());
  owes_offer_ = choice_.sorter() && limit_.drops_head() && is_wanted() && choice_.has_more() &&
                (choice_.sorter()->is_behind() || choice_.sorter()->next());
  choice_.expiry_of(choice_.oldest(), clock_);  // This asks the disk for the message if need be.
}

// Returns false if nothing has changed.
bool QueueCore::offer_next() {
  const Candidate next = choice_.next_to_offer();
  if (!next) return false;
  const QueuePosition position = lanes_.position(*next.lane, next.place);
  // A displaced message dies here before older ones, so that no client waits for their reads.
  if (choice_.sorter()->displaced().erase(position) && let_die(next, DeathReason::kMaxLength))
    return true;
  if (is_too_old(next)) return let_die(next, DeathReason::kExpired);
  if (Entry* entry = choice_.sorter()->take(position)) {
    choice_.offer(next, *entry);
    if (!deliveries_close_groups()) choice_.sorter()->order().release(position);
  }
  return true;
}

void QueueCore::announced(std::uint64_t end) {
  kept_waiting_from_ = std::min(kept_waiting_from_, choice_.announced(end));
  lane_has_more();
}

void QueueCore::lane_has_lost(MessageLane& lane, QueuePosition place) {
  choice_.forget(lanes_.position(lane, place), nullptr);
}

// A consumer that has room would get the message first.
bool QueueCore::prepare_get(bool even_paused) {
  if (choice_.sorter()) choice_.sorter()->note_getter(false);
  follow_rules();
  if (idle_ || (paused_ ? !even_paused : consumers_.next_ring() != nullptr)) return true;
  for (expire(); choice_.sorter() && !choice_.next(); expire()) {
    if (!choice_.has_more()) return true;
    if (choice_.offered_count() == 0 && offer_next()) continue;
    choice_.sorter()->note_getter(choice_.offered_count() == 0);
    return false;
  }
  return true;
}

// To a consumer that takes turns with no other.
[[gnu::noinline]] void QueueCore::deliver_batch(MessageLane& lane, ConsumerTable::Index index,
                                                std::uint64_t bytes) {
  constexpr std::uint32_t kLongest = 256;  // they stay in the processor's cache
  const ConsumerKey& key = consumers_.key(index);
  const ConsumerOptions& options = consumers_.options(index);
  const QueuePosition first = lanes_.position(lane, lane.peek());
  if (options.no_ack) {
    return sink_.deliver_batch(key, options, first, lane.take_batch(kLongest, bytes, std::nullopt));
  }
  MessageBatch batch = lane.take_batch(std::min(consumers_.room(index), kLongest), bytes, index);
  consumers_.took(index, batch.size());
  sink_.deliver_batch(key, options, first, std::move(batch));
}

// Something to the consumer whose turn it is, or the consumer out of the list.
template <bool has_rules>
[[gnu::flatten]] void QueueCore::deliver_next(MessageLane& lane, ConsumerTable::Ring& ring) {
  ConsumerTable::Turn turn(consumers_, ring);
  const bool no_ack = turn.options().no_ack;
  if (!sink_.admit(turn.options())) return turn.pause();
  if (!has_rules && turn.is_alone() && lane.has_batch()) {
    if (const std::uint64_t bytes = sink_.room_for_batch(turn.options()))
      return deliver_batch(lane, turn.index(), bytes);
  }
  QueuePosition place;
  Entry& entry = lane.take(place);
  const MessageFacts facts = entry.facts();
  const QueuePosition position = lanes_.position(lane, place);
  if constexpr (has_rules) choice_.delivered(position, no_ack);
  if (no_ack) {
    MessageRef message = lane.take_content(entry);
    lane.erase(place, entry);
    turn.pass();
    return sink_.deliver(turn.key(), turn.options(), position, facts, std::move(message));
  }
  lane.set_unacked(entry, turn.index());
  turn.take_one();
  sink_.deliver(turn.key(), turn.options(), position, facts, entry.message);
}

std::optional<QueueDelivery> QueueCore::get(bool no_ack, bool even_paused) {
  if (!defers_deaths_) expire();  // Otherwise the head could move past the horizon.
  if (idle_ || settings_->is_of_exchange() || (paused_ && !even_paused)) return std::nullopt;
  MessageLane* lane = choice_.next();
  if (!lane || has_expired_head() || !choice_.may_deliver()) return std::nullopt;
  if (lane->is_at_horizon()) return std::nullopt;  // The last parked message has just expired.
  QueueDelivery delivery;
  QueuePosition place;
  Entry& entry = lane->take(place);
  delivery.position = lanes_.position(*lane, place);
  delivery.facts = entry.facts();
  choice_.delivered(delivery.position, no_ack);
  if (no_ack) {
    delivery.message = lane->take_content(entry);
    lane->erase(place, entry);
  } else {
    delivery.message = entry.message;
    lane->set_unacked(entry, kNobody);
  }
  // A quorum queue finds out about the next one only when it is wanted.
  if (!quorum_) expire();
  follow_rules();
  delivery.ready_left = ready_count();
  return delivery;
}

// ---- consumers ----

bool QueueCore::cancel(const ConsumerKey& key, Outstanding held) {
  const ConsumerTable::Index index = consumers_.find(key);
  if (index == kNobody) return false;
  if (consumers_.cancel(index, held)) dispatch();
  return true;
}

void QueueCore::resume(const ConsumerKey& key) {
  if (consumers_.resume(key)) dispatch();
}

// ---- link credit ----

ConsumerTable::Index QueueCore::find_link(const ConsumerKey& key) const {
  const ConsumerTable::Index index = consumers_.find(key);
  return index != kNobody && consumers_.options(index).has_link_credit ? index : kNobody;
}

bool QueueCore::grant(const ConsumerKey& key, const LinkGrant& grant) {
  const ConsumerTable::Index index = find_link(key);
  return index != kNobody && consumers_.grant(index, grant);
}

bool QueueCore::has_question(const ConsumerKey& key) const {
  const ConsumerTable::Index index = find_link(key);
  return index != kNobody && consumers_.link(index).is_asked();
}

// As in RabbitMQ, a quorum queue has no messages available for a consumer that is not active.
std::optional<LinkNotice> QueueCore::answer_question(const ConsumerKey& key) {
  assert(has_question(key));
  const ConsumerTable::Index index = find_link(key);
  const LinkCredit& link = consumers_.link(index);
  const bool is_waiting = consumers_.is_waiting(index);
  const bool gets_more = link.left() != 0 && choice_.has_more() && !paused_ && !is_waiting;
  if (link.grant.drain && gets_more) return std::nullopt;
  return consumers_.answer(index, quorum_ && is_waiting ? 0 : ready_count());
}

// ---- settling ----

// Calls visit(lane, place, entry) for those that clients have. dispatch() is to follow.
template <typename Visit>
void QueueCore::for_each_unacked(QueuePosition first, std::uint64_t count, Visit&& visit) {
  MessageLane* lane = lanes_.find(level_of(first));
  if (!lane) return;
  const QueuePosition end = place_of(first) + count;
  for (QueuePosition at = place_of(first); at != end; ++at) {
    Entry* entry = lane->find(at);
    if (!is_with_client(entry)) continue;
    const std::uint32_t holder = entry->holder;
    lane->settled(*entry);
    visit(*lane, at, *entry);
    consumers_.settled(holder, 1);
  }
}

void QueueCore::acknowledge(QueuePosition first, std::uint64_t count) {
  MessageLane* lane = lanes_.find(level_of(first));
  const QueuePosition end = place_of(first) + count;
  for (QueuePosition at = place_of(first); lane && at != end;) {
    const Entry* entry = lane->find(at);
    std::uint64_t done = 1;
    if (is_with_client(entry)) {
      const std::uint32_t holder = entry->holder;
      done = lane->acknowledge({at, end - at}, holder);
      consumers_.settled(holder, done);
      for (std::uint64_t n = 0; choice_.sorter() && n != done; ++n)
        choice_.forget(at_level(level_of(first), at + n), nullptr);
    }
    at += done;
  }
  dispatch();
}

void QueueCore::reject(QueuePosition first, std::uint64_t count, Return how) {
  for_each_unacked(first, count, [=, this](MessageLane& lane, QueuePosition place, Entry& entry) {
    note_return(entry, how);
    die(lane, place, entry, DeathReason::kRejected);
  });
  dispatch();
}

void QueueCore::requeue(QueuePosition first, std::uint64_t count, Return how, bool more) {
  for_each_unacked(first, count, [=, this](MessageLane& lane, QueuePosition place, Entry& entry) {
    give_back(lane, place, entry, how);
  });
  if (!more) serve_again();
}

void QueueCore::schedule(QueuePosition position, Return how, std::uint64_t delay) {
  for_each_unacked(position, 1, [=, this](MessageLane& lane, QueuePosition place, Entry& entry) {
    if (!survives_return(lane, place, entry, how)) return;
    if (delay == 0) return make_ready(lane, place, entry);
    set_delayed(entry);
    retries_.schedule(position, delay);
  });
  serve_again();
}

bool QueueCore::is_with_client(QueuePosition position) {
  MessageLane* lane = lanes_.find(level_of(position));
  return lane && is_with_client(lane->find(place_of(position)));
}

// A message may have been overtaken by one behind the run, or by one within it.
void QueueCore::return_unseen(QueuePosition first, std::uint64_t count, bool more) {
  const Return how = is_overtaken(first, count) ? Return::kOvertaken : Return::kUnseen;
  const QueuePosition seen = first + count_before_seen(first, count);
  for (QueuePosition at = first; at != seen; ++at) {
    MessageSorter* const sorter = choice_.sorter();
    const bool is_rival = !sorter || place_of(seen) < sorter->end_of_rivals(at);
    requeue(at, 1, is_rival ? Return::kOvertaken : how, true);
  }
  requeue(seen, first + count - seen, how, more);
}

// Returns how many messages of the run stand in front of the last one that a client has had before.
std::uint64_t QueueCore::count_before_seen(QueuePosition first, std::uint64_t count) {
  MessageLane* const lane = lanes_.find(level_of(first));
  while (lane && count > 1) {
    const Entry* entry = lane->find(place_of(first) + --count);
    if (entry && entry->redelivered()) return count;
  }
  return 0;
}

// Whether a client may have seen a message behind these unacknowledged ones. A consumer gets its
// messages in order, so the later ones of the same consumer are unseen too.
bool QueueCore::is_overtaken(QueuePosition first, std::uint64_t count) {
  constexpr std::uint64_t kLongestLook = 1024;
  MessageLane* lane = lanes_.find(level_of(first));
  const Entry* returning = lane ? lane->find(place_of(first)) : nullptr;
  if (!returning) return true;
  const QueuePosition end = place_of(first) + count;
  QueuePosition rivals = choice_.sorter() ? 0 : lane->next_fresh();
  for (std::uint64_t n = 0; choice_.sorter() && n != count; ++n)
    rivals = std::max(rivals, choice_.sorter()->end_of_rivals(first + n));
  if (rivals > end + kLongestLook) return true;
  for (QueuePosition at = end; at < rivals; ++at) {
    if (lane->is_parked(at)) continue;
    const Entry* later = lane->find(at);
    if (!later || later->redelivered()) return true;
    if (later->state() == State::kUnacked && later->holder == holders::kAnnounced) continue;
    const bool is_with_same = later->state() == State::kUnacked &&
                              later->holder == returning->holder && later->holder != kNobody;
    if (!is_with_same && later->state() != State::kReturned) return true;
  }
  return false;
}

// After messages have become ready that were not. A quorum queue gives its consumers what they can
// take before it finds out that there is too much.
void QueueCore::serve_again() {
  if (!quorum_) shorten_after_return();
  expire();
  dispatch();
  if (quorum_) shorten();
}

void QueueCore::note_return(Entry& entry, Return how) {
  if (how == Return::kUnseen) return;
  entry.set_redelivered();
  if (how == Return::kOvertaken) return;
  DeliveryCounts counts = entry.counts();
  ++counts.acquired;
  if (how == Return::kFailed) ++counts.returned;
  entry.set_counts(counts);
}

bool QueueCore::survives_return(MessageLane& lane, QueuePosition place, Entry& entry, Return how) {
  note_return(entry, how);
  const bool too_often = delivery_limit_ >= 0 && how == Return::kFailed &&
                         entry.counts().returned > static_cast<std::uint64_t>(delivery_limit_);
  if (too_often) die(lane, place, entry, DeathReason::kDeliveryLimit);
  // A return displaces nothing while a client waits for the disk, because a queue in memory would
  // have served that client, and might have room.
  if (!too_often && !quorum_ && choice_.sorter() && !owes_offer_) ++displacing_returns_;
  return !too_often;
}

void QueueCore::make_ready(MessageLane& lane, QueuePosition place, Entry& entry, bool was_seen) {
  MessageSorter* const sorter = choice_.sorter();
  if (!sorter || !entry.redelivered() || !sorter->takes_back(lane, place, entry))
    lanes_.make_ready(lane, place, entry, was_seen);
}

void QueueCore::give_back(MessageLane& lane, QueuePosition place, Entry& entry, Return how) {
  if (!survives_return(lane, place, entry, how)) return;
  const std::uint64_t delay = delay_of(entry, how);
  const bool was_seen = how != Return::kUnseen && how != Return::kOvertaken;
  if (delay == 0) return make_ready(lane, place, entry, was_seen);
  set_delayed(entry);
  retries_.add(lanes_.position(lane, place), delay);
}

std::uint64_t QueueCore::purge() {
  const std::vector<QueuePosition> delayed = retries_.take_all();
  for (const QueuePosition position : delayed) {
    choice_.forget(position, nullptr);
    MessageLane& lane = lanes_.of(position);
    Entry& entry = *lane.find(place_of(position));
    delayed_bytes_ -= entry.message->body().size();
    lane.erase(place_of(position), entry);
  }
  const std::uint64_t purged = delayed.size() + choice_.purge();
  follow_rules();
  return purged;
}

std::uint64_t QueueCore::remove(Level level, const std::vector<ReadyMessage>& messages) {
  MessageLane* lane = lanes_.find(level);
  if (!lane) return 0;
  const std::uint64_t removed = lane->remove_ready(messages);
  for (const ReadyMessage& each : messages) {
    if (choice_.sorter() && !lane->has(each.position))
      choice_.forget(at_level(level, each.position), nullptr);
  }
  follow_rules();
  return removed;
}

void QueueCore::pause(bool paused) {
  paused_ = paused;
  stop_or_go_on();
  dispatch();
}

void QueueCore::hold(bool held) {
  held_ = held;
  stop_or_go_on();
  if (!idle_) serve_again();
}

void QueueCore::stop_or_go_on() {
  idle_ = held_ || !leads_;
  stopped_ = idle_ || paused_;
}

void QueueCore::lead_as_of(std::uint64_t time) {
  if (std::exchange(leads_, true)) return;
  stop_or_go_on();
  // Messages that have arrived meanwhile go to consumers before a length limit or a TTL of 0
  // counts.
  dispatch_as_of(time - 1);
  if (!idle_) serve_again();
}

void QueueCore::lead(bool leads) {
  if (leads) return lead_as_of(UINT64_MAX);
  leads_ = false;
  stop_or_go_on();
}

void QueueCore::start_over() {
  consumers_.clear();
  dead_ = 0;
  defers_deaths_ = false;
  retries_.clear();
  delayed_bytes_ = 0;
  dying_.clear();
  lanes_.for_each([](Level, MessageLane& lane) { lane.start_over(); });
  choice_.start_over();
}

bool QueueCore::claim(QueuePosition position, const ConsumerKey* consumer) {
  assert(!leads_);
  const ConsumerTable::Index index = consumer ? consumers_.find(*consumer) : kNobody;
  MessageLane* lane = lanes_.find(level_of(position));
  if (lane && choice_.needs_sorting()) choice_.begin_sorting().prepare_claim(position);
  if (!lane || !lane->claim(place_of(position), index)) return false;
  if (choice_.sorter()) choice_.sorter()->claimed(position);
  if (index != kNobody) consumers_.claimed(index);
  return true;
}

void QueueCore::clear() {
  start_over();
  lanes_.for_each([](Level, MessageLane& lane) { lane.clear(); });
}

QueueCore::Whose QueueCore::whose(const Entry& entry) const {
  if (entry.holder == holders::kDead) return Whose::kDead;
  if (entry.holder == holders::kAnnounced) return Whose::kAnnounced;
  return entry.holder == holders::kDelayed ? Whose::kDelayed : Whose::kClients;
}

const ConsumerKey* QueueCore::holder(const Entry& entry) const {
  if (entry.holder == kNobody || !holders::is_client(entry.holder)) return nullptr;
  return &consumers_.key(entry.holder);
}

}  // namespace coney
