#include "broker/client/flow_control.h"

#include <algorithm>

namespace coney {

ConnectionState FlowControl::state() const {
  if (is_blocked_) return ConnectionState::kBlocked;
  if (has_alarm()) return ConnectionState::kBlocking;
  return waits_as_publisher() || ticks_in_flow_ != 0 ? ConnectionState::kFlow
                                                     : ConnectionState::kRunning;
}

void FlowControl::take_credit(const PublishCreditMail& mail) {
  credit_used_ -= std::min(mail.bytes, credit_used_);
  outruns_ = mail.pace != Pace::kFree;
  if (outruns_) keep_pace(mail.pace);
}

void FlowControl::keep_pace(Pace pace) {
  if (pace == Pace::kReleased) {
    is_held_ = false;
  } else if (pace == Pace::kHeld && !consumes_) {
    is_held_ = true;
    ticks_in_flow_ = kTicksInFlow;
  } else {
    yields_ = true;
  }
}

bool FlowControl::tick() {
  if (ticks_in_flow_ == 0 || --ticks_in_flow_ != 0) return false;
  is_held_ = false;
  return true;
}

void FlowControl::set_alarm_elsewhere(const std::string& reason) {
  reason.empty() ? --alarms_elsewhere_ : ++alarms_elsewhere_;
  if (!reason.empty() || alarms_elsewhere_ == 0) alarm_elsewhere_ = reason;
}

void FlowControl::lift() {
  alarm_.clear();
  is_blocked_ = is_slowed_ = false;
  credit_used_ = 0;
}

}  // namespace coney
