#pragma once
// Whether dead letters can go back to the queue that they came from. Used by the management's
// thread.

#include "mgmt-ui/api/routing/call.h"

namespace coney::management {

// By the name of the origin, which is empty for messages without an x-death header. An obstacle is
// "no_origin", "missing", "same_queue", "exclusive", "access_refused", "unavailable" or "rejected".
// It is empty if the messages can go back.
using Obstacles = std::map<std::string, std::string_view>;

// For the dead letter queue {name} in {vhost}. It does not check permissions.
std::string_view obstacle_of(const Call& call, const std::string& origin);
// Fills in the values, and asks the caller's login backend if that is needed.
void find_obstacles(Call& call, Obstacles origins,
                    const std::function<void(const Obstacles&)>& then);

}  // namespace coney::management
