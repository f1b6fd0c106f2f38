#pragma once
// What the handlers that start a replay have in common.

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/messages/replay/replay.h"

namespace coney::management {

// Reads rate and dry_run, and leaves the task to the caller. Unknown fields are faults.
Replay::Order read_replay_order(JsonBody& body, const std::vector<std::string_view>& task_fields);

// REQUIRES: check_move_source() has accepted the source, and the order has a task.
Answer start_replay(const Call& call, const CatalogQueue& source, Replay::Order order);

}  // namespace coney::management
