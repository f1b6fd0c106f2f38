#include <cassert>
#include <cmath>
#include <utility>

#include "broker/model/arguments/value_check.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/core/queue_core.h"

// Messages that may not stay, and those that have to wait before they are tried again.

namespace coney {

// ---- too old, too much ----

// A replicated queue keeps a message in memory until its removal is committed.
bool QueueCore::has_room_for_deaths() {
  constexpr std::uint64_t kMostLeavingBytes = std::uint64_t{16} << 20;
  if (lanes_.leaving_bytes() >= kMostLeavingBytes) return false;
  return !settings_->dead_letter_exchange || sink_.has_room_for_dead_letter();
}

void QueueCore::resume_deaths() {
  if (!std::exchange(defers_deaths_, false)) return;
  finish_deaths();
  serve_again();
}

bool QueueCore::has_expired_head() {
  MessageLane* lane = defers_deaths_ ? choice_.next() : nullptr;
  return lane && ExpiryClock::is_expired(*lane, clock_.now());
}

// False: the message has to stay for now. REQUIRES: it is parked, or the next of its lane.
bool QueueCore::let_die(Candidate message, DeathReason reason) {
  if (!has_room_for_deaths()) {
    defers_deaths_ = true;
    return false;
  }
  auto& [lane, place] = message;
  assert(lane->is_parked(place) || lane->peek() == place);
  Entry& entry = lane->is_parked(place) ? lane->unpark(place) : lane->take(place);
  die(*lane, place, entry, reason);
  return true;
}

// Later deaths wait behind those of hollow messages, and do not overtake older messages.
void QueueCore::die(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason) {
  choice_.forget(lanes_.position(lane, place), &entry);
  if (!settings_->dead_letter_exchange || (!entry.is_hollow() && dying_.empty()))
    return die_now(lane, place, entry, reason);
  entry.set_state(State::kUnacked);
  entry.holder = holders::kDead;
  ++dead_;
  if (dying_.empty()) lane.awaited_content() = place;
  dying_.emplace_back(lanes_.position(lane, place), reason);
}

// Out of order, each hollow message would cost the read of a whole chunk.
void QueueCore::finish_deaths() {
  constexpr std::size_t kFew = 32, kLookAhead = 1024;
  const auto in_queue_order = [](const auto& one, const auto& other) {
    return std::pair(level_of(other.first), one.first) <
           std::pair(level_of(one.first), other.first);
  };
  const auto near =
      std::next(dying_.begin(), static_cast<std::ptrdiff_t>(std::min(dying_.size(), kLookAhead)));
  if (dying_.size() > kFew && !std::is_sorted(dying_.begin(), near, in_queue_order)) {
    lanes_.of(dying_.front().first).awaited_content().reset();
    dying_.sort(in_queue_order);
  }
  for (; !dying_.empty(); dying_.pop_front(), --dead_) {
    const auto [position, reason] = dying_.front();
    MessageLane& lane = lanes_.of(position);
    lane.awaited_content().reset();
    Entry* const entry = lane.find(place_of(position));
    if (!entry || entry->state() == State::kLeaving) continue;  // Its content is lost.
    if (entry->is_hollow()) return void(lane.awaited_content() = place_of(position));
    if (!has_room_for_deaths()) return void(defers_deaths_ = true);
    die_now(lane, place_of(position), *entry, reason);
  }
}

void QueueCore::die_now(MessageLane& lane, QueuePosition place, Entry& entry, DeathReason reason) {
  const MessageRef on_disk;
  sink_.dies(lanes_.position(lane, place), entry.is_hollow() ? on_disk : entry.message, reason);
  if (!settings_->dead_letter_exchange) return lane.erase(place, entry);
  DeadLetter letter{lanes_.position(lane, place), reason, entry.tracked() || entry.stored(),
                    entry.facts(), entry.message};
  if (letter.kept) {
    entry.set_state(State::kUnacked);
    entry.holder = holders::kDead;
    ++dead_;
  } else {
    lane.erase(place, entry);
  }
  sink_.dead_letter(std::move(letter));
}

void QueueCore::release_dead(QueuePosition position) {
  MessageLane* lane = lanes_.find(level_of(position));
  Entry* entry = lane ? lane->find(place_of(position)) : nullptr;
  if (!entry || entry->state() != State::kUnacked || entry->holder != holders::kDead) return;
  --dead_;
  lane->erase(place_of(position), *entry);
}

// RabbitMQ looks at the message that is next, and at no other.
void QueueCore::expire() {
  if (!retries_.empty()) [[unlikely]]
    try_delayed_again();
  if (idle_ || relays_) [[unlikely]]
    return;
  if (retries_.expects_any()) [[unlikely]]
    set_scheduled_aside();
  if (!lanes_.is_timed()) return;
  bool has_expired = false;
  for (Candidate oldest = choice_.oldest(); choice_.expiry_of(oldest, clock_) <= clock_.now();
       oldest = choice_.oldest()) {
    if (!choice_.load(oldest) || !let_die(oldest, DeathReason::kExpired)) break;
    has_expired = true;
    if (retries_.expects_any()) set_scheduled_aside();
  }
  if (has_expired) follow_rules();
}

std::optional<std::uint64_t> QueueCore::next_expiry() {
  if (idle_ || relays_ || defers_deaths_) return std::nullopt;
  const std::uint64_t time = choice_.expiry_of(choice_.oldest(), clock_);
  return time == UINT64_MAX ? std::nullopt : std::optional(time);
}

// ---- waiting to be passed on ----

// Lower lanes come first: their messages are nearer to their time.
MessageLane* QueueCore::first_due() {
  MessageLane* first = nullptr;
  std::uint64_t earliest = UINT64_MAX;
  lanes_.for_each([&](Level, MessageLane& lane) {
    if (stopped_ || !lane.has_next()) return;
    const std::uint64_t time = std::max(clock_.due_time(lane), clock_.now());
    if (time <= earliest) std::tie(first, earliest) = std::pair(&lane, time);
  });
  return first;
}

std::optional<std::uint64_t> QueueCore::next_due() {
  MessageLane* lane = first_due();
  return lane ? std::optional(clock_.due_time(*lane)) : std::nullopt;
}

std::optional<QueueDelivery> QueueCore::take_due() {
  MessageLane* lane = first_due();
  if (!lane || clock_.due_time(*lane) > clock_.now()) return std::nullopt;
  QueuePosition place = 0;
  Entry& entry = lane->take(place);
  lane->set_unacked(entry, kNobody);
  return QueueDelivery{entry.message, lanes_.position(*lane, place), entry.facts()};
}

// ---- another try, later ----

std::uint64_t QueueCore::delay_of(const Entry& entry, Return how) const {
  const DelayedRetry which = settings_->delayed_retry;
  const bool wanted =
      which == DelayedRetry::kAll ||
      which == (how == Return::kFailed ? DelayedRetry::kFailed : DelayedRetry::kReturned);
  const bool was_seen = how == Return::kGivenBack || how == Return::kFailed;
  if (!wanted || !was_seen || settings_->delayed_retry_min <= 0) return 0;
  // RabbitMQ's delay grows only with failed deliveries, and only if there is a maximum.
  const auto least = static_cast<double>(settings_->delayed_retry_min);
  const double factor = settings_->delayed_retry_multiplier;
  const std::int64_t most = settings_->delayed_retry_max;
  const double delay = factor != 0 ? least * std::pow(factor, entry.counts().acquired - 1)
                       : most > 0  ? least * std::max(entry.counts().returned, 1U)
                                   : least;
  const std::int64_t longest = most > 0 ? std::min(most, kMaxMilliseconds) : kMaxMilliseconds;
  return static_cast<std::uint64_t>(std::min(delay, static_cast<double>(longest)));
}

void QueueCore::set_delayed(Entry& entry) {
  entry.holder = holders::kDelayed;
  delayed_bytes_ += entry.message->body().size();
}

// Returns false unless the lane's next message was expected, and has to wait.
// REQUIRES: lane.has_next()
bool QueueCore::sets_next_aside(MessageLane& lane) {
  if (!retries_.schedule_if_expected(lanes_.position(lane, lane.peek()))) return false;
  QueuePosition place = 0;
  Entry& entry = lane.take(place);
  entry.set_state(State::kUnacked);
  entry.set_redelivered();
  set_delayed(entry);
  return true;
}

void QueueCore::set_scheduled_aside() {
  MessageLane* lane = choice_.next();
  while (lane && sets_next_aside(*lane)) lane = choice_.next();
  if (length() == retries_.size() && choice_.announcements().size() == 0)
    retries_.forget_expected();
}

void QueueCore::try_delayed_again() {
  if (!retries_.has_due()) return;
  while (retries_.has_due()) {
    const QueuePosition position = retries_.take_due();
    MessageLane& lane = *lanes_.find(level_of(position));
    Entry& entry = *lane.find(place_of(position));
    delayed_bytes_ -= entry.message->body().size();
    make_ready(lane, place_of(position), entry);
  }
  serve_again();
}

// Displaced messages count as gone. Their sizes are unknown, so a limit in bytes is not checked
// until they have been dropped.
bool QueueCore::is_too_long() const {
  const std::uint64_t displaced = choice_.displaced_count();
  return limit_.is_exceeded_by(length() - displaced, displaced == 0 ? ready_bytes() : 0);
}

// What is too much goes from the head. When that is paged out it comes back first, unless all that
// is paged out together has to go and nobody wants to see it.
void QueueCore::shorten() {
  if (!limit_.drops_head() || idle_) return;
  if (!is_too_long() || is_measuring()) return;
  do {
    const Candidate oldest = choice_.oldest();
    if (!(oldest ? choice_.load(oldest) && let_die(oldest, DeathReason::kMaxLength) : drop_paged()))
      break;
  } while (is_too_long());
  follow_rules();
}

// A returned message that the budget has evicted is dropped without its content. Otherwise a
// consumer would get it as soon as it has been read.
void QueueCore::shorten_after_return() {
  if (const std::uint32_t returns = std::exchange(displacing_returns_, 0); choice_.sorter()) {
    displace_heads(returns);
    drop_displaced();
  }
  for (shorten(); limit_.drops_head() && !idle_ && !is_measuring(); shorten()) {
    MessageLane* const lane = lanes_.next_returned();
    Candidate head;
    if (choice_.sorter()) {
      head = choice_.oldest();
    } else if (lane && lane->ready_count() == ready_count()) {
      head = {lane, lane->peek()};
    }
    if (!head || !head.lane->find(head.place) || !is_too_long() ||
        !let_die(head, DeathReason::kMaxLength))
      return;
  }
}

// A shelved head has to be read before it can be dropped, and deliveries would meanwhile take the
// queue below its limit. So it is *displaced* now and dropped later, and no delivery waits for it.
// Each of the `returns` displaces at most one head, and shorten() deals with any other excess.
void QueueCore::displace_heads(std::uint32_t returns) {
  constexpr std::uint64_t kMostPending = 1024;  // Each call walks past all displaced messages.
  if (returns == 0 || !limit_.drops_head() || idle_ || !is_too_long() || is_measuring()) return;
  if (choice_.displaced_count() > kMostPending || !has_room_for_deaths()) return;
  Candidate head = choice_.oldest();
  if (!head || !head.lane->is_parked(head.place)) return;
  for (; head && returns != 0 && is_too_long(); head = choice_.parked_behind(head)) {
    if (choice_.sorter()->displaced().insert(lanes_.position(*head.lane, head.place))) --returns;
  }
}

// Without room for their dead letters, the messages stay, as those in memory do.
void QueueCore::drop_displaced() {
  for (Candidate head; !idle_ && (head = choice_.oldest_displaced());) {
    if (!head.lane->find(head.place) && !choice_.load(head)) return;
    if (!let_die(head, DeathReason::kMaxLength)) choice_.sorter()->displaced() = {};
  }
}

// The sorter is about to correct the sizes of shelved messages, which may be too high.
bool QueueCore::is_measuring() {
  if (!settings_->max_length_bytes || !choice_.sorter() || !choice_.sorter()->is_behind())
    return false;
  bool has_estimates = false;
  lanes_.for_each([&has_estimates](Level, const MessageLane& lane) {
    has_estimates |= lane.parking() && lane.parking()->shelves.has_estimates();
  });
  return has_estimates;
}

bool QueueCore::drop_paged() {
  if (settings_->dead_letter_exchange || consumers_await_disk()) return false;
  MessageLane* stalled = nullptr;
  lanes_.for_each([&stalled](Level, MessageLane& lane) {
    if ((!stalled || lane.has_returned()) && lane.is_stalled()) stalled = &lane;
  });
  if (!stalled || stalled->has_next_entry()) return false;
  const PagedRange& range = stalled->first_paged();
  if (!limit_.is_exceeded_by(ready_count() - range.count + 1, ready_bytes() - range.body_bytes))
    return false;
  stalled->drop_first_paged();
  return true;
}

}  // namespace coney
