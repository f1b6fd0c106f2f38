#pragma once
// The limits of a vhost that RabbitMQ does not have. They are set like the others, but are stored
// as a parameter of their own, which earlier releases keep without knowing it.

#include <string>
#include <string_view>

#include "broker/model/stats/vhost_meter.h"
#include "broker/topology/administration.h"

namespace coney {

class TopologyState;
struct Vhost;

inline constexpr std::string_view kQuotaComponent = "vhost-quota", kQuotaName = "limits";

// Those that are set, even if to a negative number.
Limits quota_limits_of(const Vhost& vhost);
VhostQuota quota_of(const Vhost& vhost);
// Takes the limits of the quota out of `limits`, and puts them over those of `quota`.
void split_off_quota(Limits& limits, Limits& quota);
// Returns a line for each fault.
std::string check_quota(const Limits& quota);
void put_quota(TopologyState& state, const std::string& vhost, const Limits& quota);

}  // namespace coney
