#include "broker/topology/version_checks.h"

#include "broker/model/arguments/delivery_rules.h"
#include "broker/topology/placement.h"

namespace coney {

namespace {

std::optional<std::string> refusal_of(const NodeVersions& versions,
                                      const std::optional<std::string>& key) {
  if (!key || versions.all_have(link_version::kDeliveryRules)) return std::nullopt;
  return "'" + *key + "' can be used when all nodes of the cluster are upgraded";
}

}  // namespace

std::optional<std::string> check_versions(const NodeVersions& versions,
                                          const PolicyRecord& policy) {
  if (policy.definition.find(kZoneTagKey)) return refusal_of(versions, std::string(kZoneTagKey));
  return refusal_of(versions, find_rule_key(policy.definition, "",
                                            policy.apply_to == PolicyTarget::kClassicQueues));
}

std::optional<std::string> check_versions(const NodeVersions& versions, const QueueRecord& queue) {
  return refusal_of(versions, find_rule_key(queue.arguments, "x-", queue.type == "classic"));
}

}  // namespace coney
