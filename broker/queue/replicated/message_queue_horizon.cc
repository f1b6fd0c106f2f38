// Which messages of a replicated queue a client may have seen; see delivery_horizon.h.

#include <algorithm>
#include <cassert>

#include "broker/queue/replicated/message_queue_group.h"

namespace coney {
namespace {

// Stands for the credit of a consumer without a prefetch limit.
constexpr std::uint64_t kUnlimitedCredit = 32'768;

}  // namespace

void MessageQueue::enter_term(RaftTerm term) {
  group_->horizon.enter_term(term);
}

// A mirrored queue has no horizon, and flags all its messages as RabbitMQ 3 does.
void MessageQueue::inherit_horizon() {
  if (!group_->member.has_others()) return;
  core_.for_each_lane([this](QueueLevel level, const MessageLane& lane) {
    const QueuePosition delivered = group_->horizon.inherited(level).value_or(lane.end());
    group_->seen[level] = std::min(delivered, lane.end());
  });
}

bool MessageQueue::was_seen(QueuePosition position) const {
  if (!group_ || group_->seen.empty()) return false;
  const auto seen = group_->seen.find(level_of(position));
  return seen != group_->seen.end() && place_of(position) < seen->second;
}

// A horizon that was committed once binds the leader for the rest of its term.
bool MessageQueue::keeps_horizon() const {
  const QueueSettings& settings = core_.settings();
  return group_ && group_->member.leads() && settings.type == QueueType::kQuorum &&
         !settings.is_of_exchange() && (group_->member.has_others() || group_->horizon.is_in_use());
}

void MessageQueue::plan_horizon() {
  if (!keeps_horizon()) return;
  const std::optional<std::uint64_t> prefetch = group_->consumers.prefetch();
  const bool has_clients = core_.consumer_count() != 0 || group_->has_getter;
  const std::uint64_t margin = has_clients ? DeliveryHorizon::kMargin : 0;
  const std::uint64_t credit = prefetch.value_or(kUnlimitedCredit) + margin;
  const std::uint64_t used = prefetch ? std::min(*prefetch, core_.unacked_count()) : 0;
  plan_horizon(credit - used, credit < std::exchange(group_->credit, credit));
}

// The next leader then flags only the messages that were delivered.
void MessageQueue::prepare_handover() {
  if (keeps_horizon()) plan_horizon(0, true);
}

void MessageQueue::plan_horizon(std::uint64_t window, bool may_retreat) {
  assert(keeps_horizon());
  core_.for_each_lane([&](QueueLevel level, MessageLane& lane) {
    lane.has_next();  // This moves next_fresh() over the messages that have left.
    const auto seen = group_->seen.find(level);
    const QueuePosition inherited = seen != group_->seen.end() ? seen->second : 0;
    const QueuePosition next = lane.next_fresh();
    group_->horizon.plan(level, next, std::max(next + window, inherited), may_retreat);
  });
  const auto change = group_->horizon.take_change();
  if (!change) return;
  limit_lanes();
  group_->member.log(*change);
  group_decides();
}

void MessageQueue::apply_horizon(const HorizonOperation& horizon) {
  group_->horizon.apply(horizon);
  if (!group_->horizon.is_in_use()) return;
  limit_lanes();
  core_.horizon_moved();
}

void MessageQueue::limit_lanes() {
  core_.for_each_lane([this](QueueLevel level, MessageLane& lane) {
    lane.set_horizon(group_->horizon.has(level) ? group_->horizon.allowed(level) : 0);
  });
}

bool MessageQueue::get_awaits_horizon() {
  if (!keeps_horizon()) return false;
  core_.expire();
  if (core_.ready_count() == 0) return false;
  group_->has_getter = true;
  plan_horizon();
  return core_.is_at_horizon();
}

}  // namespace coney
