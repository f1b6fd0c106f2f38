// Refuses the definitions that an older node of the cluster would ignore. Each returns the reason.
#pragma once

#include <optional>
#include <string>

#include "broker/base/node_versions.h"
#include "broker/model/policy/policy_check.h"

namespace coney {

std::optional<std::string> check_versions(const NodeVersions& versions, const PolicyRecord& policy);
std::optional<std::string> check_versions(const NodeVersions& versions, const QueueRecord& queue);

}  // namespace coney
