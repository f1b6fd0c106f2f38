#pragma once
// The metrics of the login backends. A node that has only the internal backend has none.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/rabbitmq/prometheus/exposition.h"

namespace coney::management {

void write_login_backends(Exposition& out, const Call& call);

}  // namespace coney::management
