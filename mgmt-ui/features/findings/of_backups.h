#pragma once
// The rules for backups that have failed or grown old. Pure.

#include "mgmt-ui/features/backup/status.h"
#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {

// `now` is in milliseconds since 1970.
void check_backups(const backup::StatusView& status, double now, Findings& found);

}  // namespace coney::management::findings
