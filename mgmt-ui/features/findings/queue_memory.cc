#include "mgmt-ui/features/findings/queue_memory.h"

#include <algorithm>
#include <utility>

namespace coney::management::findings {
namespace {

constexpr Millisecond kTimeToConnect = 20'000, kShortLinger = 15'000, kOneMinute = 60'000;

double rate_over(std::uint64_t amount, Millisecond time) {
  return 1000.0 * static_cast<double>(amount) /
         static_cast<double>(std::max<Millisecond>(time, 1000));
}

}  // namespace

void QueueMemory::observe(const QueueSample& sample, Millisecond now, Millisecond extra_grace) {
  constexpr Millisecond kUntilCounted = 3000;
  const QueueSample before = std::exchange(last, sample);
  observed_at = now;
  if (last.leader != before.leader) counts_from_ = now + kUntilCounted;
  had_consumers = had_consumers || last.consumers + last.delivered != 0;
  const bool has_messages = last.ready + last.unacknowledged != 0;
  unattended.update(has_messages && last.consumers == 0, now, kTimeToConnect + extra_grace);
  undated.update(last.ready != 0 && last.oldest_ready_at == 0, now, 0);
  ruled.update(last.waits_by_rule, now, 0, kShortLinger);
  follow_counters(before);
  follow_growth(extra_grace);
  follow_thresholds(kTimeToConnect + extra_grace);
}

void QueueMemory::follow_counters(const QueueSample& before) {
  const auto gain = [this](std::uint64_t earlier, std::uint64_t later) {
    return observed_at < counts_from_ ? 0 : later - std::min(earlier, later);
  };
  bool has_deaths = false;
  for (std::size_t reason = 0; reason != deaths_.size(); ++reason) {
    const std::uint64_t died = gain(before.dead_letters.at(reason), last.dead_letters.at(reason));
    deaths_.at(reason) = (dying.has_begun() ? deaths_.at(reason) : 0) + died;
    has_deaths = has_deaths || died != 0;
  }
  dying.update(has_deaths, observed_at, 0, kOneMinute);

  const std::uint64_t settled = gain(before.acknowledged, last.acknowledged) +
                                gain(before.dead_letters.front(), last.dead_letters.front());
  acks_while_holding_ = holding.has_begun() ? acks_while_holding_ + settled : 0;
  holding.update(last.unacknowledged != 0, observed_at, 0);
  silent.update(holding.has_begun() && settled == 0, observed_at, longest_ack_pause());
  // One message for each consumer may be a long task, which keeps no other message waiting.
  const bool holds_more = last.unacknowledged > last.consumers || limit(&Threshold::max_ack_pause);
  const bool keeps_waiting =
      (last.ready != 0 && !ruled.is_due()) || (holds_more && !last.all_are_scheduled);
  // A stuck consumer that reconnects is still stuck.
  const bool may_return = stuck.is_due() && settled == 0 && last.ready != 0;
  stuck.update(silent.has_begun() && last.consumers != 0 && keeps_waiting, observed_at,
               longest_ack_pause(), may_return ? kShortLinger : 0);
}

// A single step, such as a batch or the messages that a restart brings back, is no growth.
void QueueMemory::follow_growth(Millisecond extra_grace) {
  constexpr Millisecond kPeriod = 5000;
  if (last.ready == 0) growing = falling_behind = {};
  if (observed_at - measured_at_ < kPeriod) return;
  const std::uint64_t gained = last.ready - std::min(last.ready, measured_ready_);
  const double pace = measured_at_ == 0 ? 0 : rate_over(gained, observed_at - measured_at_);
  const bool is_fast = pace >= kFast;
  if (is_fast) growth = pace;
  const auto follow = [this](Lasting& condition, bool holds, Millisecond grace) {
    condition.update(holds, observed_at, grace, condition.is_due() ? 2 * kShortLinger : 0);
  };
  follow(growing, is_fast, 2 * kPeriod);
  follow(falling_behind, is_fast && last.ready >= kBacklog, 6 * kPeriod + extra_grace);
  measured_at_ = observed_at;
  measured_ready_ = last.ready;
}

void QueueMemory::follow_thresholds(Millisecond time_to_connect) {
  const auto length = limit(&Threshold::max_length), age = limit(&Threshold::max_age);
  const Millisecond linger = last.ready == 0 ? 0 : kShortLinger;
  too_long.update(length && last.ready > *length, observed_at, 0, length ? linger : 0);
  too_old.update(age && oldest_age() > *age * 1000, observed_at, 0, age ? linger : 0);
  too_few_consumers.update(last.consumers < limit(&Threshold::min_consumers).value_or(0),
                           observed_at, time_to_connect);
}

void QueueMemory::pause() {
  // Dead letters that nobody consumes are reported from the beginning.
  if (unattended.is_pending() && (had_consumers || role != QueueRole::kDeadLetters))
    unattended = {};
  for (Lasting* condition : {&growing, &falling_behind, &stuck, &too_few_consumers}) {
    if (condition->is_pending()) *condition = {};
  }
  measured_at_ = 0;
}

Millisecond QueueMemory::oldest_age() const {
  if (last.oldest_ready_at == 0) return undated.age(observed_at);
  return observed_at - std::min(observed_at, last.oldest_ready_at);
}

bool QueueMemory::is_long() const {
  return !limit(&Threshold::max_length) && (last.ready >= kBacklog || growing.is_due());
}

bool QueueMemory::is_abandoned() const {
  constexpr std::uint64_t kSomeWork = 10;
  return had_consumers && unattended.is_due() && unattended.age(observed_at) >= kOneMinute &&
         last.ready >= kSomeWork;
}

bool QueueMemory::is_late() const {
  return !limit(&Threshold::max_age) && oldest_age() > 10 * kOneMinute;
}

Millisecond QueueMemory::longest_ack_pause() const {
  constexpr std::uint64_t kUsualSeconds = 50;
  return 1000 * limit(&Threshold::max_ack_pause).value_or(kUsualSeconds);
}

// Waiting for a retry is the queue's own rule, unless the message keeps failing.
const QueueSample::BlockedGroup* QueueMemory::stuck_group() const {
  const auto found = std::ranges::find_if(last.blocked_groups, [this](const auto& group) {
    return observed_at >=
           group.since + std::max(longest_ack_pause(), group.awaits_retry ? 10 * kOneMinute : 0);
  });
  return found == last.blocked_groups.end() ? nullptr : &*found;
}

double QueueMemory::ack_rate() const {
  return rate_over(acks_while_holding_, holding.age(observed_at));
}

double QueueMemory::death_rate(std::size_t reason) const {
  return dying.is_due() ? rate_over(deaths_.at(reason), dying.age(observed_at) + 1000) : 0;
}

}  // namespace coney::management::findings
