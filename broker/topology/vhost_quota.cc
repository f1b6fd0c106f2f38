#include "broker/topology/vhost_quota.h"

#include <boost/json.hpp>

#include "broker/topology/parameter_component.h"
#include "broker/topology/topology_state.h"

namespace coney {

// An earlier release may have imported any value.
Limits quota_limits_of(const Vhost& vhost) {
  const auto found = vhost.parameters->find(ParameterKey(kQuotaComponent, kQuotaName));
  if (found == vhost.parameters->end() || check_parameter(*found->second)) return {};
  return limits_from_json(found->second->value);
}

VhostQuota quota_of(const Vhost& vhost) {
  Limits limits = quota_limits_of(vhost);
  return {limits[std::string(VhostQuota::kStoredBytes)].value_or(-1),
          limits[std::string(VhostQuota::kPublishRate)].value_or(-1)};
}

void split_off_quota(Limits& limits, Limits& quota) {
  for (const std::string_view name : {VhostQuota::kStoredBytes, VhostQuota::kPublishRate}) {
    auto limit = limits.extract(std::string(name));
    if (!limit) continue;
    quota.erase(limit.key());
    if (limit.mapped()) quota.insert(std::move(limit));
  }
}

std::string check_quota(const Limits& quota) {
  const auto rate = quota.find(std::string(VhostQuota::kPublishRate));
  if (rate == quota.end() || rate->second != 0) return "";
  return "max-publish-rate must not be 0; to block all publishers, set max-stored-bytes to 0\n";
}

void put_quota(TopologyState& state, const std::string& vhost, const Limits& quota) {
  if (quota == quota_limits_of(*state.catalog().find_vhost(vhost))) return;
  const std::string component(kQuotaComponent), name(kQuotaName);
  if (quota.empty()) return state.apply(ParameterRemoved{vhost, component, name});
  boost::json::object value;
  for (const auto& [key, limit] : quota) value[key] = limit.value_or(-1);
  state.apply(
      ParameterPut{share(ParameterRecord{vhost, component, name, boost::json::serialize(value)})});
}

}  // namespace coney
