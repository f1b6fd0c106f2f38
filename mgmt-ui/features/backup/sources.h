#pragma once
// Finds the nodes from which a backup can take each durable queue. Used by the management's thread.

#include "mgmt-ui/views/services/services.h"

namespace coney::management::backup {

// Answers with a row for each queue: its stored `id`, the nodes that are `current` because their
// disks have all that was confirmed before this call, the `stale` nodes that may lack some of that,
// and the `trouble` if no node is current. The leader comes first. Waits up to seven seconds for
// one current replica of each queue, or with `wants_all` for all that run.
void find_sources(Services& services, const Catalog& catalog, bool wants_all,
                  const Respond& respond);

}  // namespace coney::management::backup
