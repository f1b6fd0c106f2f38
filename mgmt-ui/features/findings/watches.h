#pragma once
// The components in which the rules keep their memory.

#include "mgmt-ui/features/findings/queue_watch.h"
#include "mgmt-ui/features/findings/unroutable_watch.h"

namespace coney::management::findings {

inline void add_watches(Components& components, Services& services, const Catalog& catalog) {
  const Outages& outages = components.add<Outages>(services, catalog);
  components.add<QueueWatch>(services, catalog, outages);
  components.add<UnroutableWatch>(services, catalog, outages);
}

}  // namespace coney::management::findings
