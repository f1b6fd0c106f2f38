#pragma once
// What a node would go on without, as JSON:
// {"nodes": [...], "queues": [{"vhost", "name", "lost", "messages", "had_others"}, ...]}

#include <boost/json.hpp>

#include "broker/cluster/recovering.h"

namespace coney::management {

boost::json::object majority_loss_json(const MajorityLoss& loss);

}  // namespace coney::management
