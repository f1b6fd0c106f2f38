#pragma once
// Stores incidents as SharedRecords, so that every node gets them, even without a majority.
// Each entry is a whole record of one incident; the audit log's route does not list them. Used by
// the management's thread.

#include "mgmt-ui/features/alerts/incident.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management::alerts {

struct Records {
  std::vector<Incident> incidents;  // An incident may occur several times.
  bool is_complete = true;          // Otherwise a limit was reached.
};
// Gets nullopt if the file cannot be read.
using ThenRecords = std::function<void(std::optional<Records>)>;

void store_records(Services& services, const std::vector<Incident>& incidents);
void load_newest_records(Services& services, std::uint64_t most, const ThenRecords& then);
// Finds the incidents that have ended since `from`, and those that ended before `to` first.
// `vhosts` is as in AuditQuery.
void load_ended(Services& services, std::int64_t from, std::int64_t to, const std::string& vhosts,
                const ThenRecords& then);

}  // namespace coney::management::alerts
