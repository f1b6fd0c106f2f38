#include "broker/queue/replicated/horizon_keeper.h"

#include <algorithm>
#include <cassert>

namespace coney {
namespace {

// Stands for the credit of a consumer without a prefetch limit.
constexpr std::uint64_t kUnlimitedCredit = 32'768;

}  // namespace

// A mirrored queue has no horizon, and flags all its messages as RabbitMQ 3 does.
void HorizonKeeper::begin_leading() {
  if (!replica_.has_others() && !replica_.has_lost_others()) return plan();
  core_.lanes().for_each([this](QueueLevel level, const MessageLane& lane) {
    const QueuePosition delivered = horizon_.inherited(level).value_or(lane.end());
    seen_[level] = std::min(delivered, lane.end());
  });
  plan();
}

void HorizonKeeper::stop_leading() {
  seen_.clear();
  horizon_.stop_leading();
  has_getter_ = false;
}

bool HorizonKeeper::was_seen(QueuePosition position) const {
  if (seen_.empty()) return false;
  const auto seen = seen_.find(level_of(position));
  return seen != seen_.end() && place_of(position) < seen->second;
}

// A horizon that was committed once binds the leader for the rest of its term.
bool HorizonKeeper::is_needed() const {
  const QueueSettings& settings = core_.settings();
  return replica_.leads() && settings.type == QueueType::kQuorum && !settings.is_of_exchange() &&
         (replica_.has_others() || horizon_.is_in_use());
}

void HorizonKeeper::plan() {
  if (!is_needed()) return;
  const std::optional<std::uint64_t> prefetch = consumers_.prefetch();
  const bool has_clients = core_.consumers().count() != 0 || has_getter_;
  const std::uint64_t margin = has_clients ? DeliveryHorizon::kMargin : 0;
  const std::uint64_t credit = prefetch.value_or(kUnlimitedCredit) + margin;
  const std::uint64_t used = prefetch ? std::min(*prefetch, core_.unacked_count()) : 0;
  // Link credit falls with each delivery, which is no reason to retreat.
  const std::uint32_t links = core_.consumers().link_count();
  const bool has_fewer_links = links < std::exchange(links_, links);
  const std::uint64_t granted = std::min(core_.consumers().link_credit(), kUnlimitedCredit);
  plan(credit - used + granted, credit < std::exchange(credit_, credit) || has_fewer_links);
}

void HorizonKeeper::prepare_handover() {
  if (is_needed()) plan(0, true);
}

void HorizonKeeper::plan(std::uint64_t window, bool may_retreat) {
  assert(is_needed());
  const bool sorts = core_.choice().needs_sorting();  // Such deliveries are announced.
  core_.lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    lane.has_next();  // This moves next_fresh() over the messages that have left.
    const auto seen = seen_.find(level);
    const QueuePosition inherited = seen != seen_.end() ? seen->second : 0;
    const QueuePosition next = lane.ordered_end();
    horizon_.plan(level, next, std::max(next + (sorts ? 0 : window), inherited),
                  may_retreat || sorts);
  });
  const auto change = horizon_.take_change();
  if (!change) return;
  limit_lanes();
  replica_.log(*change);
  replica_.note_decisions();
}

void HorizonKeeper::apply(const HorizonOperation& horizon) {
  horizon_.apply(horizon);
  if (!horizon_.is_in_use()) return;
  limit_lanes();
  core_.horizon_moved();
}

void HorizonKeeper::limit_lanes() {
  core_.lanes().for_each([this](QueueLevel level, MessageLane& lane) {
    lane.set_horizon(horizon_.has(level) ? horizon_.allowed(level) : 0);
  });
}

bool HorizonKeeper::get_must_wait() {
  if (!is_needed()) return false;
  core_.expire();
  if (core_.ready_count() == 0) return false;
  has_getter_ = true;
  plan();
  return core_.lanes().is_at_horizon();
}

}  // namespace coney
