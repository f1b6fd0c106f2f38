#pragma once
// Replicated queues that have fewer members than they should, and the nodes that these miss. Used
// by the management's thread.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/health/queue_views.h"

namespace coney::management {

// Covers all vhosts. REQUIRES: the caller meets Need::kMonitoring.
ReplicationView replication_view(const Call& call);

}  // namespace coney::management
