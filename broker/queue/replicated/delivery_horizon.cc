#include "broker/queue/replicated/delivery_horizon.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

void DeliveryHorizon::enter_term(RaftTerm term) {
  if (term <= term_) return;
  term_ = term;
  previous_ = std::exchange(committed_, std::nullopt);
}

void DeliveryHorizon::apply(const HorizonOperation& horizon) {
  enter_term(horizon.term);
  if (horizon.term != term_) return;
  committed_ = horizon;
  if (uncommitted_ == 0) return;
  --uncommitted_;
  if (retreats_at_ != 0 && --retreats_at_ != 0) return;
  for (const QueuePosition end : horizon.ends) lanes_.at(level_of(end)).allowed = place_of(end);
}

void DeliveryHorizon::describe(OperationWriter& to) const {
  if (committed_) to.add(*committed_);
}

std::optional<QueuePosition> DeliveryHorizon::inherited(QueueLevel level) const {
  if (!previous_) return std::nullopt;
  for (const QueuePosition end : previous_->ends) {
    if (level_of(end) == level) return place_of(end);
  }
  return 0;
}

void DeliveryHorizon::plan(QueueLevel level, QueuePosition next, QueuePosition end,
                           bool may_retreat) {
  assert(next <= end && retreats_at_ <= uncommitted_ + 1);
  const auto [found, is_new] = lanes_.try_emplace(level);
  Lane& lane = found->second;
  const bool advances =
      end > lane.planned && (end - lane.planned >= kMargin / 2 || lane.planned <= next);
  const bool retreats = may_retreat && end < lane.planned;
  if (!is_new && !advances && !retreats) return;
  has_changed_ = true;
  lane.planned = end;
  if (!retreats) return;
  lane.allowed = std::min(lane.allowed, end);
  retreats_at_ = uncommitted_ + 1;
}

std::optional<HorizonOperation> DeliveryHorizon::take_change() {
  if (!std::exchange(has_changed_, false)) return std::nullopt;
  ++uncommitted_;
  HorizonOperation horizon{term_, {}};
  for (const auto& [level, lane] : lanes_) horizon.ends.push_back(at_level(level, lane.planned));
  return horizon;
}

void DeliveryHorizon::stop_leading() {
  lanes_.clear();
  has_changed_ = false;
  uncommitted_ = retreats_at_ = 0;
}

}  // namespace coney
