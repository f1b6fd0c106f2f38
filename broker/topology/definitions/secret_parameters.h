#pragma once
// The global parameters that hold Coney's own secrets. Only administrators may read or change
// them, and no event has their values. Pure.

#include <string>
#include <string_view>

namespace coney {

inline constexpr std::string_view kAlertTargetPrefix = "coney.alert_target.";
// It names a directory to which the nodes write all messages.
inline constexpr std::string_view kBackupScheduleParameter = "coney.backup_schedule";

// The move from RabbitMQ, with its login. No export has the parameters that begin with this name.
inline constexpr std::string_view kMoveParameter = "coney.move_in";
inline constexpr std::string_view kCopiedStreamPrefix = "coney.move_in.stream.";

// While this parameter exists, the stream's publishers wait.
inline std::string copied_stream_parameter(const std::string& vhost, const std::string& stream) {
  return std::string(kCopiedStreamPrefix) + std::to_string(vhost.size()) + "." + vhost + "." +
         stream;
}

// See bridge/stream_place.h.
inline constexpr std::string_view kStreamPlacePrefix = "coney.stream_place.";
// The vhost of a static shovel is empty.
inline std::string stream_place_parameter(const std::string& vhost, const std::string& shovel) {
  return std::string(kStreamPlacePrefix) + std::to_string(vhost.size()) + "." + vhost + "." +
         shovel;
}

// Each restore gives it a new random number. Clients may know a history that the backup lacks.
inline constexpr std::string_view kHistoryParameter = "coney.restored_history";

// See topology/placement.h.
inline constexpr std::string_view kPlacementPrefix = "coney.placement.";

// It changes all the time, so it causes no event and no entry of the audit log.
inline bool is_progress_parameter(std::string_view name) {
  return name.starts_with(kStreamPlacePrefix);
}
// No list and no export has it.
inline bool is_hidden_parameter(std::string_view name) {
  return name.starts_with(kMoveParameter) || is_progress_parameter(name) ||
         name == kHistoryParameter || name.starts_with(kPlacementPrefix);
}

inline bool is_secret_parameter(std::string_view name) {
  return name.starts_with(kAlertTargetPrefix) || name == kBackupScheduleParameter ||
         is_hidden_parameter(name);
}

}  // namespace coney
