#pragma once
// When and where the cluster takes its own backups. A global parameter holds the schedule. Pure.

#include <optional>

#include "mgmt-ui/base/body/faults.h"
#include "mgmt-ui/features/backup/run.h"

namespace coney::management::backup {

struct Schedule {
  std::string directory;
  // These three are seconds. Backups are due at the multiples of `interval` since 1970, plus
  // `offset`.
  std::int64_t interval = 0, offset = 0, max_age = 0;
  std::int64_t keep = 0;
  std::int64_t since = 0;  // When the schedule was set. All times are milliseconds since 1970.

  // Returns `now` if a backup is due. `last` is the latest scheduled run.
  std::int64_t next_start(const std::optional<Run>& last, std::int64_t now) const;
};

// Adds the defaults. The result is usable only if there are no faults.
Schedule read_schedule(const boost::json::value& given, Faults& faults);
boost::json::object schedule_row(const Schedule& schedule);

}  // namespace coney::management::backup
