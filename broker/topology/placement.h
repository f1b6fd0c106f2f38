// The nodes' settings for the placement of replicas. They are global parameters, so all nodes
// decide alike, and know the zones of stopped nodes too. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

inline constexpr std::string_view kZoneTagKey = "member-placement-tag";

// The parameters that have to change, so that the catalog has these settings of the node.
std::vector<GlobalParameterRecord> changed_placement(const Catalog& catalog,
                                                     const std::string& node,
                                                     const PlacementConfig& config);

std::optional<std::size_t> configured_quorum_replicas(const Catalog& catalog);
// Both are empty if no tag is named. A queue's own tag takes precedence.
std::string configured_zone_tag(const Catalog& catalog);
std::string own_zone_tag(const Catalog& catalog, const QueueRecord& queue, QueueType type);

// The value of the tag for each node. The nodes without it share the zone with the empty name.
using Zones = std::map<NodeNumber, std::string>;
Zones zones_by(const Catalog& catalog, const std::string& tag);
// The zones without which these replicas have no majority.
std::vector<std::string> vital_zones(const Zones& zones, const std::vector<MemberId>& members);

}  // namespace coney
