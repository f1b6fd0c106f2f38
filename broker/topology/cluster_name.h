#pragma once
// The name of the cluster, which all of its nodes report.

#include <string>

#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

inline constexpr const char* kClusterNameParameter = "cluster_name";

// Returns the global parameter cluster_name, or else the configured name, or else the name of the
// cluster's first node.
std::string cluster_name(const Catalog& catalog, const Config& config);

}  // namespace coney
