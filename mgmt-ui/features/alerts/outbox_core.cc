#include "mgmt-ui/features/alerts/outbox_core.h"

#include "mgmt-ui/features/alerts/payload.h"

namespace coney::management::alerts {

Alerts OutboxCore::take_request(const Target& target, const IncidentsCore& incidents,
                                std::uint64_t now) {
  if (is_sending_ || !target.fault.empty()) return {};
  // A corrected target is tried at once.
  if (std::exchange(target_, target) != target) retry_at_ = repeat_at_ = 0;
  if (now < retry_at_) return {};
  Alerts alerts = incidents.due_for(target.name, batch_size(target.format));
  if (alerts.empty() && target.format == Format::kAlertmanager && now >= repeat_at_) {
    alerts = incidents.firing_at(target.name);
    repeat_at_ = now + kRepeatTime;
  }
  is_sending_ = !alerts.empty();
  if (!is_sending_) {  // Whatever has failed is no longer due.
    failures_ = 0;
    error_.clear();
  }
  return alerts;
}

void OutboxCore::finish(const std::string& error, std::uint64_t now) {
  assert(is_sending_);
  is_sending_ = false;
  error_ = error;
  failures_ = error.empty() ? 0 : failures_ + 1;
  if (failures_ == 0) return;
  retry_at_ = now + std::min(kLongestPause, std::uint64_t{500} << std::min(failures_, 10U));
  repeat_at_ = 0;
}

}  // namespace coney::management::alerts
