#pragma once
// The metrics of the login backends. A node that has only the internal backend has none.

#include "mgmt-ui/api/prometheus/exposition.h"
#include "mgmt-ui/api/routing/call.h"

namespace coney::management {

void write_login_backends(Exposition& out, const Call& call);

}  // namespace coney::management
