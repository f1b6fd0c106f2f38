#include "broker/queue/core/queue_core.h"

#include <algorithm>

#include "broker/queue/core/delay_ladder.h"

namespace coney {
namespace {

// Quorum queues have these without being asked, as in RabbitMQ 4.
constexpr QueueCore::Level kQuorumHighest = 31, kQuorumUsual = 4;

}  // namespace

// ---- settings ----

QueueCore::QueueCore(QueueSink& sink, QueueSettingsPtr settings)
    : sink_(sink),
      settings_(std::move(settings)),
      quorum_(settings_->type == QueueType::kQuorum),
      single_active_(settings_->single_active_consumer),
      relays_(settings_->relays()),
      lane_(*this) {
  take_settings(settings_);
}

void QueueCore::take_settings(QueueSettingsPtr settings) {
  settings_ = std::move(settings);
  longest_ttl_ = std::max(longest_ttl_, settings_->message_ttl);
  limited_ = settings_->max_length || settings_->max_length_bytes;
  plain_ = !quorum_ && settings_->max_priority == 0 && !settings_->message_ttl;
  delivery_limit_ =
      settings_->delivery_limit.value_or(quorum_ ? QueueSettings::kQuorumDeliveryLimit : -1);
}

void QueueCore::change_settings(QueueSettingsPtr settings) {
  take_settings(std::move(settings));
  shorten();
}

// ---- lanes ----

MessageLane* QueueCore::find_lane(Level level) {
  if (level == 0) return &lane_;
  for (UpperLane& upper : upper_) {
    if (upper.level == level) return upper.lane.get();
  }
  return nullptr;
}

MessageLane& QueueCore::lane(Level level) {
  if (MessageLane* found = find_lane(level)) return *found;
  const auto at = std::find_if(upper_.begin(), upper_.end(),
                               [level](const UpperLane& upper) { return upper.level < level; });
  LaneOwner& owner = *this;
  MessageLane& made =
      *upper_.insert(at, UpperLane{level, std::make_unique<MessageLane>(owner)})->lane;
  if (two_steps_) made.leave_in_two_steps();
  return made;
}

void QueueCore::leave_in_two_steps() {
  two_steps_ = true;
  for_each_lane([](Level, MessageLane& lane) { lane.leave_in_two_steps(); });
}

QueueCore::Level QueueCore::lane_level(const MessageLane& lane) const {
  for (const UpperLane& upper : upper_) {
    if (upper.lane.get() == &lane) return upper.level;
  }
  return 0;
}

QueueCore::Level QueueCore::level_for(const Message& message) const {
  if (settings_->is_of_exchange()) return 0;
  if (quorum_) return std::min(message_priority(message).value_or(kQuorumUsual), kQuorumHighest);
  if (settings_->max_priority == 0) return 0;
  const std::int64_t priority = message_priority(message).value_or(0);
  return static_cast<Level>(std::min(priority, settings_->max_priority));
}

// The lane of the message that is next; null when there is none or it is paged out.
MessageLane* QueueCore::next_lane() {
  if (!upper_.empty()) [[unlikely]]
    return next_upper_lane();
  return lane_.has_next() ? &lane_ : nullptr;
}

// Null: nothing has come back.
MessageLane* QueueCore::first_returned() {
  MessageLane* first = lane_.has_returned() ? &lane_ : nullptr;
  for (UpperLane& upper : upper_) {
    if (!upper.lane->has_returned()) continue;
    if (!first || upper.lane->next_turn() < first->next_turn()) first = upper.lane.get();
  }
  return first;
}

MessageLane* QueueCore::next_upper_lane() {
  if (MessageLane* returned = quorum_ ? first_returned() : nullptr) return returned;
  for (UpperLane& upper : upper_) {
    if (upper.lane->ready_count() == 0) continue;
    return upper.lane->has_next() ? upper.lane.get() : nullptr;
  }
  return lane_.has_next() ? &lane_ : nullptr;
}

const Message* QueueCore::head() {
  MessageLane* lane = next_lane();
  return lane ? &*lane->find(lane->peek())->message : nullptr;
}

bool QueueCore::is_stalled() {
  return ready_count() != 0 && !next_lane();
}

bool QueueCore::is_at_horizon() {
  const MessageLane* lane = next_lane();
  return lane && lane->is_at_horizon();
}

std::uint64_t QueueCore::ready_count() const {
  std::uint64_t count = lane_.ready_count();
  for (const UpperLane& upper : upper_) count += upper.lane->ready_count();
  return count;
}

std::uint64_t QueueCore::unacked_count() const {
  std::uint64_t count = lane_.unacked_count();
  for (const UpperLane& upper : upper_) count += upper.lane->unacked_count();
  return count - dead_ - delayed_.size();
}

std::uint64_t QueueCore::ready_bytes() const {
  std::uint64_t bytes = lane_.ready_bytes();
  for (const UpperLane& upper : upper_) bytes += upper.lane->ready_bytes();
  return bytes;
}

// ---- messages in ----

std::uint64_t QueueCore::expiry_of(const Message& message) const {
  auto ttl = settings_->message_ttl;
  if (has_expiration(message)) {
    const auto own = message_expiration(message);
    if (own && (!ttl || *own < *ttl)) ttl = own;
  }
  return ttl ? now_ + static_cast<std::uint64_t>(*ttl) : 0;
}

// Of every message: it becomes a part of both that call it.
inline QueuePosition QueueCore::append(MessageLane& to, Level level, MessageRef&& message,
                                       bool tracked, const MessageFacts& facts) {
  const QueuePosition place = to.append(std::move(message), tracked, facts);
  if (consumer_count_ != 0) dispatch();
  if (limited_ || is_timed()) [[unlikely]]
    drop_what_may_not_stay();
  return at_level(level, place);
}

QueuePosition QueueCore::publish(MessageRef message, bool tracked, MessageFacts facts) {
  MessageLane* to = &lane_;
  Level level = 0;
  facts.time = 0;
  if (!plain_ || has_expiration(*message)) {
    level = judge(*message, facts);
    to = &lane(level);
  }
  return append(*to, level, std::move(message), tracked, facts);
}

QueuePosition QueueCore::publish_batch(std::span<MessageRef> messages, bool tracked) {
  assert(takes_batches());
  const QueuePosition first = lane_.append(messages, tracked);
  if (consumer_count_ != 0) dispatch();
  return first;
}

bool QueueCore::gives_away() {
  const Turns* turns = next_turns();
  return turns && consumers_[turns->front].options.no_ack;
}

QueueCore::Level QueueCore::judge(const Message& message, MessageFacts& facts) const {
  if (relays_) {
    const DelayStep step = next_delay_step(wait_of(message), facts.time, now_);
    facts.time = step.until;
    return step.level;
  }
  facts.time = expiry_of(message);
  return level_for(message);
}

QueuePosition QueueCore::place(Level level, MessageRef message, const MessageFacts& facts) {
  MessageLane& to = lane(level);
  arriving_ = at_level(level, to.end());
  const QueuePosition position = append(to, level, std::move(message), true, facts);
  arriving_.reset();
  return position;
}

void QueueCore::place_and_remove(Level level, MessageRef message, const MessageFacts& facts) {
  remove(level, {{.position = lane(level).append(std::move(message), true, facts)}});
}

// In RabbitMQ's order, which decides of what a message has died that is too much and too old.
void QueueCore::drop_what_may_not_stay() {
  if (!quorum_) shorten();
  expire();
  if (quorum_) shorten();
}

bool QueueCore::is_full_for(std::size_t body_bytes) const {
  // Quorum queues notice only afterwards that there is too much.
  const auto is_full_with = [&](std::uint64_t count, std::uint64_t bytes) {
    if (!quorum_) return is_too_long(count + 1, bytes + body_bytes);
    return settings_->overflow == Overflow::kRejectPublish &&
           is_too_long(count + pending_letters_, bytes + pending_bytes_);
  };
  const std::uint64_t count = ready_count() + under_way_, bytes = ready_bytes() + under_way_bytes_;
  if (!is_full_with(count, bytes)) return false;
  if (under_way_ == 0 && !two_steps_) return true;  // Else ready ones may wait for the horizon.
  const std::uint64_t left = beyond_credit(count);
  return left == count || is_full_with(left, bytes / count * left);
}

// Of so many messages, a queue without replicas would already have delivered those that its
// consumers have room for. Returns the number of the others.
std::uint64_t QueueCore::beyond_credit(std::uint64_t count) const {
  if (paused_ || held_) return count;  // A new leader is about to deliver.
  for (const auto& [priority, turns] : turns_) {
    if (turns.empty()) continue;
    std::uint32_t index = turns.front;
    do {
      const Consumer& each = consumers_[index];
      if (each.options.no_ack || each.options.prefetch == 0) return 0;
      count -= std::min<std::uint64_t>(count, each.options.prefetch - each.unacked);
      index = each.next_turn;
    } while (count != 0 && index != turns.front);
  }
  return count;
}

// Only the message at the head of a queue expires.
bool QueueCore::will_expire_on_arrival(QueueLevel level, const MessageFacts& facts) {
  if (!limited_ || facts.time == 0 || facts.time > now_ || relays_) return false;
  if (settings_->dead_letters_must_arrive()) return false;  // It then waits as a dead letter.
  std::uint64_t ahead = under_way_;
  for_each_lane([&](Level other, const MessageLane& lane) {
    const std::uint64_t returned = lane.ready_count() - lane.fresh_count();
    ahead += other >= level ? lane.ready_count() : quorum_ ? returned : 0;
  });
  // The consumers' credit goes to the earlier messages first, whatever their priority.
  return beyond_credit(ahead) == 0 && beyond_credit(ready_count() + under_way_ + 1) != 0;
}

void QueueCore::refuse(MessageRef message) {
  if (settings_->overflow != Overflow::kRejectPublishDlx || !settings_->dead_letter_exchange)
    return;
  sink_.dead_letter({0, DeathReason::kMaxLength, false, {}, std::move(message)});
}

// ---- messages out ----

QueueCore::Turns* QueueCore::next_turns() {
  for (auto& [priority, turns] : turns_) {
    if (!turns.empty()) return &turns;
  }
  return nullptr;
}

void QueueCore::lane_has_more() {
  dispatch();
  if (limited_) shorten();
}

void QueueCore::dispatch() {
  if (stopped_) [[unlikely]]
    return;
  while (MessageLane* lane = next_lane()) {
    Turns* turns = next_turns();
    if (!turns || (two_steps_ && lane->is_at_horizon())) return;
    // A TTL of 0 still lets a message go to who waits for it, however long its commit has taken.
    if (lane->is_timed() && now_ != 0 && is_expired(*lane, now_ - 1) &&
        arriving_ != at_level(lane_level(*lane), lane->peek())) {
      if (!let_die(*lane, DeathReason::kExpired)) return;
    } else {
      deliver_next(*lane, *turns);
    }
  }
}

// To a consumer that takes turns with no other.
[[gnu::noinline]] void QueueCore::deliver_batch(MessageLane& lane, std::uint32_t index,
                                                std::uint64_t bytes) {
  constexpr std::uint32_t kLongest = 256;  // they stay in the processor's cache
  Consumer& consumer = consumers_[index];
  const ConsumerOptions& options = consumer.options;
  const QueuePosition first = at_level(lane_level(lane), lane.peek());
  if (options.no_ack) {
    return sink_.deliver_batch(consumer.key, options, first,
                               lane.take_batch(kLongest, bytes, std::nullopt));
  }
  const std::uint32_t room = options.prefetch == 0 ? kLongest : options.prefetch - consumer.unacked;
  MessageBatch batch = lane.take_batch(std::min(room, kLongest), bytes, index);
  consumer.unacked += batch.size();
  if (!consumer.has_room()) unlist(index);
  sink_.deliver_batch(consumer.key, options, first, std::move(batch));
}

// Something to the consumer whose turn it is, or the consumer out of the list.
[[gnu::flatten]] void QueueCore::deliver_next(MessageLane& lane, Turns& turns) {
  const std::uint32_t index = turns.front;
  Consumer& consumer = consumers_[index];
  const bool no_ack = consumer.options.no_ack;
  if (!sink_.admit(consumer.options)) {
    consumer.paused = true;
    consumer.listed = false;
    return remove_turn(turns, index);
  }
  if (consumer.next_turn == index && lane.has_batch()) {
    if (const std::uint64_t bytes = sink_.room_for_batch(consumer.options))
      return deliver_batch(lane, index, bytes);
  }
  QueuePosition place;
  Entry& entry = lane.take(place);
  const MessageFacts facts = entry.facts();
  const QueuePosition position = upper_.empty() ? place : at_level(lane_level(lane), place);
  if (no_ack) {
    MessageRef message = lane.take_content(entry);
    lane.erase(place, entry);
    turns.front = consumer.next_turn;
    return sink_.deliver(consumer.key, consumer.options, position, facts, std::move(message));
  }
  lane.set_unacked(entry, index);
  ++consumer.unacked;
  if (consumer.has_room()) {
    turns.front = consumer.next_turn;
  } else {
    consumer.listed = false;
    remove_turn(turns, index);
  }
  sink_.deliver(consumer.key, consumer.options, position, facts, entry.message);
}

std::optional<QueueDelivery> QueueCore::get(bool no_ack, bool even_paused) {
  if (!defers_deaths_) expire();  // Otherwise the head could move past the horizon.
  if (idle_ || settings_->is_of_exchange() || (paused_ && !even_paused)) return std::nullopt;
  MessageLane* lane = next_lane();
  if (!lane || has_expired_head()) return std::nullopt;
  assert(!lane->is_at_horizon());
  QueueDelivery delivery;
  QueuePosition place;
  Entry& entry = lane->take(place);
  delivery.position = at_level(lane_level(*lane), place);
  delivery.facts = entry.facts();
  if (no_ack) {
    delivery.message = lane->take_content(entry);
    lane->erase(place, entry);
  } else {
    delivery.message = entry.message;
    lane->set_unacked(entry, kNobody);
  }
  // A quorum queue finds out about the next one only when it is wanted.
  if (!quorum_) expire();
  delivery.ready_left = ready_count();
  return delivery;
}

// ---- turns ----

// Behind all that wait already.
void QueueCore::push_turn(Turns& turns, std::uint32_t index) {
  Consumer& consumer = consumers_[index];
  if (turns.empty()) {
    turns.front = consumer.next_turn = consumer.previous_turn = index;
    return;
  }
  Consumer& first = consumers_[turns.front];
  consumer.next_turn = turns.front;
  consumer.previous_turn = first.previous_turn;
  consumers_[first.previous_turn].next_turn = index;
  first.previous_turn = index;
}

void QueueCore::remove_turn(Turns& turns, std::uint32_t index) {
  const Consumer& consumer = consumers_[index];
  if (consumer.next_turn == index) {
    turns.front = kNobody;
    return;
  }
  consumers_[consumer.previous_turn].next_turn = consumer.next_turn;
  consumers_[consumer.next_turn].previous_turn = consumer.previous_turn;
  if (turns.front == index) turns.front = consumer.next_turn;
}

void QueueCore::list(std::uint32_t index) {
  if (single_active_ && (index != active_ || is_superseded())) return;
  Consumer& consumer = consumers_[index];
  if (consumer.listed) return;
  consumer.listed = true;
  push_turn(turns_[consumer.options.priority], index);
}

void QueueCore::unlist(std::uint32_t index) {
  Consumer& consumer = consumers_[index];
  if (!consumer.listed) return;
  consumer.listed = false;
  remove_turn(turns_[consumer.options.priority], index);
}

// ---- settling ----

void QueueCore::settled(std::uint32_t index, std::uint64_t count) {
  if (index == kNobody) return;
  Consumer& consumer = consumers_[index];
  consumer.unacked -= static_cast<std::uint32_t>(count);
  if (!consumer.alive) {
    if (consumer.unacked == 0) release_consumer(index);
    return;
  }
  if (index == active_ && consumer.unacked == 0) choose_active();
  if (!consumer.listed && !consumer.paused && consumer.has_room()) list(index);
}

// Calls visit(lane, place, entry) for those that clients have. dispatch() is to follow.
template <typename Visit>
void QueueCore::for_each_unacked(QueuePosition first, std::uint64_t count, Visit&& visit) {
  MessageLane* lane = find_lane(level_of(first));
  if (!lane) return;
  const QueuePosition end = place_of(first) + count;
  for (QueuePosition at = place_of(first); at != end; ++at) {
    Entry* entry = lane->find(at);
    if (!is_with_client(entry)) continue;
    const std::uint32_t holder = entry->holder;
    lane->settled(*entry);
    visit(*lane, at, *entry);
    settled(holder, 1);
  }
}

void QueueCore::acknowledge(QueuePosition first, std::uint64_t count) {
  MessageLane* lane = find_lane(level_of(first));
  const QueuePosition end = place_of(first) + count;
  for (QueuePosition at = place_of(first); lane && at != end;) {
    const Entry* entry = lane->find(at);
    std::uint64_t done = 1;
    if (is_with_client(entry)) {
      const std::uint32_t holder = entry->holder;
      done = lane->acknowledge({at, end - at}, holder);
      settled(holder, done);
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

// A consumer gets its messages in order, so the later ones of the same consumer are unseen too.
bool QueueCore::is_overtaken(QueuePosition first, std::uint64_t count) {
  constexpr std::uint64_t kLongestLook = 1024;
  MessageLane* lane = find_lane(level_of(first));
  const Entry* returning = lane ? lane->find(place_of(first)) : nullptr;
  if (!returning) return true;
  const QueuePosition end = place_of(first) + count;
  if (lane->next_fresh() > end + kLongestLook) return true;
  for (QueuePosition at = end; at < lane->next_fresh(); ++at) {
    const Entry* later = lane->find(at);
    if (!later || later->redelivered()) return true;
    const bool is_with_same = later->state() == State::kUnacked &&
                              later->holder == returning->holder && later->holder != kNobody;
    if (!is_with_same && later->state() != State::kReturned) return true;
  }
  return false;
}

// After messages have become ready that were not. A quorum queue gives its consumers what they can
// take before it finds out that there is too much.
void QueueCore::serve_again() {
  if (!quorum_) shorten();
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

void QueueCore::give_back(MessageLane& lane, QueuePosition place, Entry& entry, Return how) {
  note_return(entry, how);
  const bool too_often = delivery_limit_ >= 0 && how == Return::kFailed &&
                         entry.counts().returned > static_cast<std::uint64_t>(delivery_limit_);
  if (too_often) return die(lane, place, entry, DeathReason::kDeliveryLimit);
  const std::uint64_t delay = delay_of(entry, how);
  if (delay == 0) return make_ready(lane, place, entry);
  entry.holder = kDelayed;
  delayed_.push({steady_now_ + delay, at_level(lane_level(lane), place)});
}

// A quorum queue delivers messages again in the order of their return. One that no client has seen
// carries no flag, so it has to stay in front of later messages.
void QueueCore::make_ready(MessageLane& lane, QueuePosition place, Entry& entry) {
  if (!quorum_) return lane.give_back(place, entry, place);
  const auto turn = entry.redelivered() ? std::nullopt : lane.first_turn_behind(place);
  lane.give_back(place, entry, turn ? *turn : ++returns_);
}

std::uint64_t QueueCore::purge() {
  const std::uint64_t purged = ready_count();
  for_each_lane([](Level, MessageLane& lane) {
    while (lane.ready_count() != 0) {
      if (!lane.has_next()) {
        lane.drop_first_paged();
        continue;
      }
      QueuePosition place;
      Entry& entry = lane.take(place);
      lane.erase(place, entry);
    }
  });
  return purged;
}

std::uint64_t QueueCore::remove(Level level, const std::vector<ReadyMessage>& messages) {
  MessageLane* lane = find_lane(level);
  return lane ? lane->remove_ready(messages) : 0;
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
  const std::uint64_t now = std::exchange(now_, std::min(now_, time - 1));  // For a TTL of 0.
  dispatch();  // Messages that have arrived meanwhile go to consumers before a length limit counts.
  now_ = now;
  if (!idle_) serve_again();
}

void QueueCore::lead(bool leads) {
  if (leads) return lead_as_of(UINT64_MAX);
  leads_ = false;
  stop_or_go_on();
}

void QueueCore::start_over() {
  consumers_.clear();
  free_consumers_.clear();
  alive_.clear();
  turns_.clear();
  consumer_count_ = 0;
  active_ = kNobody;
  exclusive_ = false;
  dead_ = 0;
  defers_deaths_ = false;
  delayed_ = {};
  for_each_lane([](Level, MessageLane& lane) { lane.start_over(); });
}

bool QueueCore::claim(QueuePosition position, const ConsumerKey* consumer) {
  assert(!leads_);
  const std::uint32_t index = consumer ? find_consumer(*consumer) : kNobody;
  MessageLane* lane = find_lane(level_of(position));
  if (!lane || !lane->claim(place_of(position), index)) return false;
  if (index == kNobody) return true;
  ++consumers_[index].unacked;
  if (!consumers_[index].has_room()) unlist(index);
  return true;
}

void QueueCore::end_claims() {
  const auto turn_of = [this](QueuePosition place) { return quorum_ ? ++returns_ : place; };
  for_each_lane([&turn_of](Level, MessageLane& lane) { lane.claimed(turn_of); });
}

void QueueCore::clear() {
  start_over();
  for_each_lane([](Level, MessageLane& lane) { lane.clear(); });
}

QueueCore::Whose QueueCore::whose(const Entry& entry) const {
  if (entry.holder == kDead) return Whose::kDead;
  return entry.holder == kDelayed ? Whose::kDelayed : Whose::kClients;
}

const ConsumerKey* QueueCore::holder(const Entry& entry) const {
  if (entry.holder == kNobody || is_nobodys(entry.holder)) return nullptr;
  return &consumers_[entry.holder].key;
}

void QueueCore::compact() {
  for_each_lane([](Level, MessageLane& lane) { lane.compact(); });
}

}  // namespace coney
