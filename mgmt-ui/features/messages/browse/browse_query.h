#pragma once
// The query of requests that walk over messages: where, how far, and which.

#include "mgmt-ui/features/messages/browse/browser.h"

namespace coney::management {

// Reads `state` into `ready` and `unacked`.
BrowseCall read_states(const Request& request, Faults& faults);
// from, direction, scan and state.
BrowseOrder read_order(const Request& request, Faults& faults);

}  // namespace coney::management
