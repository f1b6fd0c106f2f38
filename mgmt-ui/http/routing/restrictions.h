#pragma once
// The requests that the configuration forbids even to administrators (`management.restrictions.*`),
// or to callers without a login. Pure.

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// Returns RabbitMQ's refusal if the call is forbidden. A call on the local socket never is.
std::optional<Answer> check_restrictions(const Call& call);

bool is_guarded_reference(const Request& request, const ManagementConfig& config);

}  // namespace coney::management
