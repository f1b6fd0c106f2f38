#pragma once
// The rules for backups that have failed or grown old. Pure.

#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {

// `status` is the answer of /api/coney/backups. `now` is in milliseconds since 1970.
void check_backups(Row status, double now, Findings& found);

}  // namespace coney::management::findings
