#pragma once
// The body of a webhook's request, in the format of its target. Pure.

#include "mgmt-ui/features/alerts/incidents_core.h"

namespace coney::management::alerts {

std::string payload_of(const Target& target, const std::string& cluster, const Alerts& alerts,
                       std::int64_t now);
// So many alerts fit into one request.
std::size_t batch_size(Format format);

}  // namespace coney::management::alerts
