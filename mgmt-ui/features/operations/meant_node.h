#pragma once
// Requests that change a node name it, so that nobody changes another than they mean.

#include <optional>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// None: the body's "node" is this one.
std::optional<Answer> another_is_meant(const Call& call);

}  // namespace coney::management
