// Finds what would not survive the loss of one zone. Pure.
#pragma once

#include "broker/topology/catalog.h"
#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {

// It names queues of all vhosts.
void check_zones(const Catalog& catalog, Findings& found);

}  // namespace coney::management::findings
