#pragma once
// So many queues, and the first of them: {"count": 30, "first": [{"vhost", "name", "type"}, ...]}

#include <boost/json.hpp>
#include <vector>

#include "persistence/definitions/records.h"

namespace coney::management {

class AffectedQueues {
 public:
  // The record is still there when take() is called.
  void add(const QueueRecord& queue) { queues_.push_back(&queue); }
  boost::json::object take();

 private:
  std::vector<const QueueRecord*> queues_;
};

}  // namespace coney::management
