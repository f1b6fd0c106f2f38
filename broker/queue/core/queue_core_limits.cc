#include <cassert>
#include <utility>

#include "broker/arguments/value_check.h"
#include "broker/queue/core/delay_ladder.h"
#include "broker/queue/core/queue_core.h"

// Messages that may not stay, and those that have to wait before they are tried again.

namespace coney {

// ---- too old, too much ----

// REQUIRES: lane.has_next()
bool QueueCore::is_expired(MessageLane& lane, std::uint64_t by) {
  assert(lane.has_next());
  const std::uint64_t time = lane.find(lane.peek())->time();
  return time != 0 && time <= by;
}

// A policy's TTL counts only after the clock was set back, because an earlier policy that this
// replica never saw may have given the message a longer one.
std::optional<std::uint64_t> QueueCore::longest_stay(const MessageLane& lane,
                                                     const Message& message) const {
  if (relays_) return longest_delay_step(lane_level(lane));
  auto ttl = has_expiration(message) ? message_expiration(message) : std::nullopt;
  if (!ttl && was_set_back_) ttl = longest_ttl_;
  if (declared_ttl_ && (!ttl || *declared_ttl_ < *ttl)) ttl = declared_ttl_;
  return ttl ? std::optional(static_cast<std::uint64_t>(*ttl)) : std::nullopt;
}

// When the lane's next message is to leave; UINT64_MAX: never. A time that lies further ahead than
// the message can stay comes from a clock that was ahead, and would hold up the whole lane. Such a
// message leaves by its age. REQUIRES: lane.has_next()
std::uint64_t QueueCore::due_time(MessageLane& lane) {
  const Entry& entry = *lane.find(lane.peek());
  const std::uint64_t time = entry.time();
  if (time == 0) return UINT64_MAX;
  if (time <= now_ + kClockTolerance || time == plausible_time_) return time;
  const auto stay = longest_stay(lane, *entry.message);
  if (!stay || time <= now_ + *stay + kClockTolerance) return plausible_time_ = time;
  return now_ + *stay - std::min(*stay, sink_.least_age(lane.arrivals().of(lane.peek())));
}

// A replicated queue keeps a message in memory until its removal is committed.
bool QueueCore::has_room_for_deaths() {
  constexpr std::uint64_t kMostLeavingBytes = std::uint64_t{16} << 20;
  std::uint64_t leaving = 0;
  for_each_lane([&leaving](Level, const MessageLane& lane) { leaving += lane.leaving_bytes(); });
  if (leaving >= kMostLeavingBytes) return false;
  return !settings_->dead_letter_exchange || sink_.has_room_for_dead_letter();
}

void QueueCore::resume_deaths() {
  if (std::exchange(defers_deaths_, false)) serve_again();
}

bool QueueCore::has_expired_head() {
  MessageLane* lane = defers_deaths_ ? next_lane() : nullptr;
  return lane && is_expired(*lane, now_);
}

// False: the message has to stay for now. REQUIRES: lane.has_next()
bool QueueCore::let_die(MessageLane& lane, DeathReason reason) {
  assert(lane.has_next());
  if (!has_room_for_deaths()) {
    defers_deaths_ = true;
    return false;
  }
  QueuePosition place;
  Entry& entry = lane.take(place);
  die(lane, place, entry, reason);
  return true;
}

void QueueCore::die(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason) {
  if (!settings_->dead_letter_exchange) return lane.erase(place, entry);
  DeadLetter letter{at_level(lane_level(lane), place), reason, entry.tracked() || entry.stored(),
                    entry.facts(), entry.message};
  if (letter.kept) {
    entry.set_state(State::kUnacked);
    entry.holder = kDead;
    ++dead_;
  } else {
    lane.erase(place, entry);
  }
  sink_.dead_letter(std::move(letter));
}

void QueueCore::release_dead(QueuePosition position) {
  MessageLane* lane = find_lane(level_of(position));
  Entry* entry = lane ? lane->find(place_of(position)) : nullptr;
  if (!entry || entry->state() != State::kUnacked || entry->holder != kDead) return;
  --dead_;
  lane->erase(place_of(position), *entry);
}

// RabbitMQ looks at the message that is next, and at no other.
void QueueCore::expire() {
  if (!delayed_.empty()) [[unlikely]]
    try_delayed_again();
  if (idle_ || relays_) [[unlikely]]
    return;
  MessageLane* lane = next_lane();
  for (; lane && lane->is_timed() && due_time(*lane) <= now_; lane = next_lane()) {
    if (!let_die(*lane, DeathReason::kExpired)) return;
  }
}

std::optional<std::uint64_t> QueueCore::next_expiry() {
  MessageLane* lane = idle_ || relays_ || defers_deaths_ ? nullptr : next_lane();
  if (!lane || !lane->is_timed()) return std::nullopt;
  const std::uint64_t time = due_time(*lane);
  return time == UINT64_MAX ? std::nullopt : std::optional(time);
}

// ---- waiting to be passed on ----

// Lower lanes come first: their messages are nearer to their time.
MessageLane* QueueCore::first_due() {
  MessageLane* first = nullptr;
  std::uint64_t earliest = UINT64_MAX;
  for_each_lane([&](Level, MessageLane& lane) {
    if (stopped_ || !lane.has_next()) return;
    const std::uint64_t time = std::max(due_time(lane), now_);
    if (time <= earliest) std::tie(first, earliest) = std::pair(&lane, time);
  });
  return first;
}

std::optional<std::uint64_t> QueueCore::next_due() {
  MessageLane* lane = first_due();
  return lane ? std::optional(due_time(*lane)) : std::nullopt;
}

std::optional<QueueDelivery> QueueCore::take_due() {
  MessageLane* lane = first_due();
  if (!lane || due_time(*lane) > now_) return std::nullopt;
  QueuePosition place = 0;
  Entry& entry = lane->take(place);
  lane->set_unacked(entry, kNobody);
  return QueueDelivery{entry.message, at_level(lane_level(*lane), place), entry.facts()};
}

// ---- another try, later ----

std::uint64_t QueueCore::delay_of(const Entry& entry, Return how) const {
  const DelayedRetry which = settings_->delayed_retry;
  const bool wanted =
      which == DelayedRetry::kAll ||
      which == (how == Return::kFailed ? DelayedRetry::kFailed : DelayedRetry::kReturned);
  const bool was_seen = how == Return::kGivenBack || how == Return::kFailed;
  if (!wanted || !was_seen || settings_->delayed_retry_min <= 0) return 0;
  const std::int64_t longest =
      settings_->delayed_retry_max > 0 ? settings_->delayed_retry_max : kMaxMilliseconds;
  const std::int64_t times = entry.counts().acquired;
  return static_cast<std::uint64_t>(settings_->delayed_retry_min > longest / times
                                        ? longest
                                        : settings_->delayed_retry_min * times);
}

std::optional<std::uint64_t> QueueCore::next_retry() const {
  return delayed_.empty() ? std::nullopt : std::optional(delayed_.top().time);
}

void QueueCore::try_delayed_again() {
  const bool has_more = delayed_.top().time <= steady_now_;
  for (; !delayed_.empty() && delayed_.top().time <= steady_now_; delayed_.pop()) {
    const QueuePosition position = delayed_.top().position;
    MessageLane& lane = *find_lane(level_of(position));
    Entry& entry = *lane.find(place_of(position));
    make_ready(lane, place_of(position), entry);
  }
  if (has_more) serve_again();
}

bool QueueCore::is_too_long(std::uint64_t count, std::uint64_t bytes) const {
  const auto& length = settings_->max_length;
  const auto& most_bytes = settings_->max_length_bytes;
  return (length && count > static_cast<std::uint64_t>(*length)) ||
         (most_bytes && bytes > static_cast<std::uint64_t>(*most_bytes));
}

// What is too much goes from the head. When that is paged out it comes back first, unless all that
// is paged out together has to go and nobody wants to see it.
void QueueCore::shorten() {
  const bool drops = settings_->overflow == Overflow::kDropHead ||
                     (quorum_ && settings_->overflow == Overflow::kRejectPublishDlx);
  if (!limited_ || !drops || idle_) return;
  while (is_too_long(ready_count(), ready_bytes())) {
    if (MessageLane* lane = next_lane()) {
      if (!let_die(*lane, DeathReason::kMaxLength)) return;
    } else if (!drop_paged()) {
      return;
    }
  }
}

bool QueueCore::drop_paged() {
  if (settings_->dead_letter_exchange) return false;
  MessageLane* stalled = nullptr;
  for_each_lane([&stalled](Level, MessageLane& lane) {
    if (!stalled && lane.is_stalled()) stalled = &lane;
  });
  if (!stalled) return false;
  const PagedRange& range = stalled->first_paged();
  if (!is_too_long(ready_count() - range.count + 1, ready_bytes() - range.body_bytes)) return false;
  stalled->drop_first_paged();
  return true;
}

}  // namespace coney
