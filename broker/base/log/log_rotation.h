// Moves a log file aside by its size or by the calendar. The names are RabbitMQ's: FILE.0 is the
// newest, or FILE.0.gz. spdlog's own sinks use other names, and rotate by only one rule. One thread
// at a time. If the path is a symbolic link, its target is rotated.
#pragma once

#include <ctime>
#include <future>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/log/log_config.h"

namespace coney::log {

// Reads "$H30", "$D0", "$D12H30", "$W0D23", "$M1D0" or "$MLD6".
std::optional<RotationTimes> parse_rotation_times(std::string_view text);
std::time_t next_rotation(const RotationTimes& times, std::time_t after);

class LogRotation {
 public:
  LogRotation(std::string path, const RotationConfig& config);

  // Precedes each line. Returns true if the file has been moved, and has to be opened again.
  bool rotate_if_due(std::time_t now);

 private:
  bool rotate();

  const std::string path_;
  const RotationConfig config_;
  std::optional<std::time_t> due_at_;
  std::future<void> compression_;
};

}  // namespace coney::log
