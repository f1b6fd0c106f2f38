#pragma once
// A node that answers for another has no password, and so cannot ask the caller's login backend.
// The request therefore carries what the first node has found to be allowed, and the second node
// denies everything else.

#include <memory>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// Adds nothing for a caller whose permissions are in the catalog.
void pass_grants_on(const Call& call, Request& request);
// Returns null if the caller's permissions are in the catalog.
std::shared_ptr<KnownUser> user_with_passed_grants(const NodeRequest& asked);

}  // namespace coney::management
