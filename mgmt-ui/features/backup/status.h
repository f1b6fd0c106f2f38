#pragma once
// The answer of /api/coney/backups. Pure.

#include "mgmt-ui/features/backup/schedule.h"

namespace coney::management::backup {

struct StatusView {
  std::optional<Schedule> schedule{};
  std::optional<std::string> schedule_error{};
  std::optional<std::int64_t> next{};  // Milliseconds since 1970.
  bool may_run = false;
  std::optional<Run> running{}, last_scheduled{}, last_complete{};
  std::vector<Run> runs{};  // The latest comes first.
};

boost::json::object status_row(const StatusView& status);
// Reads the runs with run_of(), which ignores whether a backup was deleted.
StatusView read_status(const boost::json::value& answer);

}  // namespace coney::management::backup
