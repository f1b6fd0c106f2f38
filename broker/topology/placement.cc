#include "broker/topology/placement.h"

#include <boost/json.hpp>

#include "broker/model/policy/effective_value.h"
#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/definitions/secret_parameters.h"

namespace coney {

namespace {

namespace json = boost::json;

std::string placement_parameter(std::string_view setting, const std::string& node) {
  return std::string(kPlacementPrefix).append(setting).append(".").append(node);
}

// Is null if the node has no such setting.
json::value placement_of(const Catalog& catalog, std::string_view setting,
                         const std::string& node) {
  const auto found = catalog.global_parameters().find(placement_parameter(setting, node));
  boost::system::error_code ignored;
  return found == catalog.global_parameters().end() ? nullptr
                                                    : json::parse(found->second->value, ignored);
}

}  // namespace

std::vector<GlobalParameterRecord> changed_placement(const Catalog& catalog,
                                                     const std::string& node,
                                                     const PlacementConfig& config) {
  std::vector<GlobalParameterRecord> changed;
  const auto put = [&](std::string_view setting, bool is_set, json::value value) {
    if (!is_set) value = nullptr;
    if (value != placement_of(catalog, setting, node))
      changed.push_back({placement_parameter(setting, node), json::serialize(value)});
  };
  put("tags", !config.node_tags.empty(), json_texts(config.node_tags));
  put("zone_tag", !config.zone_tag.empty(), json::value(json_text(config.zone_tag)));
  put("replicas", config.quorum_replicas != 0, config.quorum_replicas);
  return changed;
}

std::optional<std::size_t> configured_quorum_replicas(const Catalog& catalog) {
  std::int64_t most = 0;
  for (const auto& [number, node] : catalog.nodes()) {
    const json::value count = placement_of(catalog, "replicas", node->name);
    if (count.is_int64()) most = std::max(most, count.get_int64());
  }
  return most == 0 ? std::nullopt : std::optional(static_cast<std::size_t>(most));
}

std::string configured_zone_tag(const Catalog& catalog) {
  for (const auto& [number, node] : catalog.nodes()) {
    const json::value tag = placement_of(catalog, "zone_tag", node->name);
    if (tag.is_string()) return std::string(tag.get_string());
  }
  return {};
}

std::string own_zone_tag(const Catalog& catalog, const QueueRecord& queue, QueueType type) {
  const Vhost* vhost = catalog.find_vhost(queue.vhost);
  const PolicyMatch policies =
      vhost ? vhost->policies->match_queue(queue.name, type) : PolicyMatch{};
  const PolicyKey& key = *find_policy_key(kZoneTagKey);
  const amqp::Value* tag = choose_value(key, queue.arguments.find(key.argument), policies).value;
  return tag && tag->as_string() ? *tag->as_string() : "";
}

Zones zones_by(const Catalog& catalog, const std::string& tag) {
  Zones zones;
  for (const auto& [number, node] : catalog.nodes()) {
    const json::value tags = placement_of(catalog, "tags", node->name);
    const json::value* zone = tags.is_object() ? tags.get_object().if_contains(tag) : nullptr;
    zones[number] = zone && zone->is_string() ? std::string(zone->get_string()) : "";
  }
  return zones;
}

std::vector<std::string> vital_zones(const Zones& zones, const std::vector<MemberId>& members) {
  std::map<std::string, std::size_t> counts;
  std::size_t known = 0;
  for (const MemberId member : members) {
    const auto zone = zones.find(node_of(member));
    if (zone == zones.end()) continue;
    ++counts[zone->second];
    ++known;
  }
  std::vector<std::string> vital;
  for (const auto& [zone, count] : counts) {
    if (2 * count >= known) vital.push_back(zone);
  }
  return vital;
}

}  // namespace coney
