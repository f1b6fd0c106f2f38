#pragma once
// Collects the queues of an AffectedView.

#include <vector>

#include "mgmt-ui/views/health/queue_views.h"
#include "persistence/definitions/records.h"

namespace coney::management {

class AffectedQueues {
 public:
  // The record is still there when take() is called.
  void add(const QueueRecord& queue) { queues_.push_back(&queue); }
  AffectedView take();

 private:
  std::vector<const QueueRecord*> queues_;
};

}  // namespace coney::management
