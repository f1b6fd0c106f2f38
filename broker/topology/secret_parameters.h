#pragma once
// The global parameters that hold Coney's own secrets. Only administrators may read or change
// them, and no event has their values. Pure.

#include <string_view>

namespace coney {

inline constexpr std::string_view kAlertTargetPrefix = "coney.alert_target.";
// It names a directory to which the nodes write all messages.
inline constexpr std::string_view kBackupScheduleParameter = "coney.backup_schedule";

inline bool is_secret_parameter(std::string_view name) {
  return name.starts_with(kAlertTargetPrefix) || name == kBackupScheduleParameter;
}

}  // namespace coney
