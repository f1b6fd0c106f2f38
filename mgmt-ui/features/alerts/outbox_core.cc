#include "mgmt-ui/features/alerts/outbox_core.h"

#include "mgmt-ui/features/alerts/payload.h"

namespace coney::management::alerts {

namespace {

std::uint64_t pause_after(unsigned failures) {
  return std::min(OutboxCore::kLongestPause, std::uint64_t{500} << std::min(failures, 10U));
}

}  // namespace

Alerts OutboxCore::take_request(const Target& target, const IncidentsCore& incidents,
                                std::uint64_t now) {
  if (!sending_.empty() || !target.fault.empty()) return {};
  if (std::exchange(target_, target) != target) {  // A corrected target is tried at once.
    retry_at_ = repeat_at_ = 0;
    refused_.clear();
  }
  if (now < retry_at_) return {};
  Alerts alerts = choose(incidents, now);
  for (const Alert& alert : alerts) sending_.push_back(alert.incident.id);
  if (alerts.empty() && refused_.empty()) {  // Whatever has failed is no longer due.
    failures_ = 0;
    error_.clear();
  }
  return alerts;
}

Alerts OutboxCore::choose(const IncidentsCore& incidents, std::uint64_t now) {
  const std::size_t most = batch_size(target_.format);
  Alerts fresh, retry;
  std::uint64_t earliest = now + 1;
  auto earlier = std::exchange(refused_, {});
  for (Alert& alert : incidents.due_for(target_.name, most + earlier.size())) {
    auto refusal = earlier.extract(alert.incident.id);
    if (!refusal) {
      if (fresh.size() != most) fresh.push_back(std::move(alert));
      continue;
    }
    if (refusal.mapped().retry_at < earliest) {
      earliest = refusal.mapped().retry_at;
      retry = {std::move(alert)};
    }
    refused_.insert(std::move(refusal));
  }
  if (fresh.empty() && target_.format == Format::kAlertmanager && now >= repeat_at_) {
    fresh = incidents.firing_at(target_.name);
    repeat_at_ = now + kRepeatTime;
  }
  return fresh.empty() ? retry : fresh;
}

void OutboxCore::finish(const Posted& posted, std::uint64_t now) {
  assert(!sending_.empty());
  for (const std::string& id : std::exchange(sending_, {})) {
    if (posted.error.empty()) refused_.erase(id);
    if (!posted.is_refused) continue;
    Refusal& refusal = refused_[id];
    refusal.retry_at = now + pause_after(++refusal.count);
  }
  if (posted.error.empty() && !refused_.empty()) return;
  error_ = posted.error;
  failures_ = error_.empty() ? 0 : failures_ + 1;
  if (failures_ == 0) return;
  retry_at_ = now + std::max(posted.retry_after, pause_after(posted.is_refused ? 1 : failures_));
  if (!posted.is_refused) repeat_at_ = 0;
}

}  // namespace coney::management::alerts
