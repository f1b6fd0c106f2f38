#pragma once
// The statistics that a request is answered from.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

inline const StatsTables& tables(const Call& call) {
  return call.services.statistics().tables();
}

}  // namespace coney::management
