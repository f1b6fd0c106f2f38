#pragma once
// The thresholds of one vhost, and the one that applies to each queue. Pure.

#include <unordered_map>

#include "broker/topology/catalog.h"
#include "broker/topology/threshold.h"

namespace coney::management::findings {

class VhostThresholds {
 public:
  void refresh(const Vhost& vhost);
  // Of the matching thresholds, the one with the highest priority and then the first name applies.
  // Returns null if none matches.
  std::shared_ptr<const Threshold> of(const CatalogQueue& queue);

 private:
  std::vector<std::shared_ptr<const ParameterRecord>> parameters_;
  std::vector<std::shared_ptr<const Threshold>> thresholds_;
  std::unordered_map<StoredQueueId, std::shared_ptr<const Threshold>> matches_;
};

}  // namespace coney::management::findings
