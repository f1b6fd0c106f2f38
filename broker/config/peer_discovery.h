#pragma once
// Turns the keys of a peer discovery backend into the nodes that a new node looks for. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/config/config.h"

namespace coney {

// Keeps the settings in `cluster` that belong to the backend, and derives the others. An empty
// backend is classic_config. Sets `discovery_fault` if the backend cannot work.
void choose_peer_discovery(std::string_view backend, const std::string& node_name,
                           std::uint32_t first_ordinal, ClusterConfig& cluster);

// Whether the configuration names other nodes, or a way to find them.
bool seeks_other_nodes(const ClusterConfig& cluster, const std::string& node_name);

}  // namespace coney
