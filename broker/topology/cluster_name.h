#pragma once
// What the cluster is called at all of its nodes.

#include <string>

#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

inline constexpr const char* kClusterNameParameter = "cluster_name";

// The global parameter of this name, else the configured one, else that of its first node.
std::string cluster_name(const Catalog& catalog, const Config& config);

}  // namespace coney
