#pragma once
// The global parameters that RabbitMQ sets by itself at startup, and that tools expect to find. Any
// thread.

#include <string_view>

#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

// A random text that tells clusters apart. Definitions neither export nor replace it.
inline constexpr std::string_view kClusterIdParameter = "internal_cluster_id";
inline constexpr std::string_view kClusterTagsParameter = "cluster_tags";

// Returns definitions with those of the two parameters that the catalog lacks, and with the
// configuration's tags and placement where the catalog differs.
Definitions missing_own_parameters(const Catalog& catalog, const Config& config);

}  // namespace coney
