#pragma once
// Messages that matched no queue, as a caller may see them. Used by the management's thread.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/health/client_views.h"

namespace coney::management {

// The rows of /api/coney/unroutable?stage=reported, the latest first. It uses Call::sees(), so a
// login backend may have to be asked; see Call::decide().
std::vector<UnroutableView> reported_unroutable(const Call& call);

}  // namespace coney::management
