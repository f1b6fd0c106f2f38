#pragma once
// Answers with the findings as the reporter sees them, so that they do not change with the node
// that a load balancer chooses. If the reporter does not answer, this node inspects the cluster.

#include "mgmt-ui/http/routing/call.h"

namespace coney::management::alerts {

void current_findings(const Call& call, const Respond& respond);

}  // namespace coney::management::alerts
