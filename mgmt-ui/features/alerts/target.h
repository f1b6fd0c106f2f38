#pragma once
// A webhook that gets alerts. Each is a global parameter, so all nodes have it. Pure.

#include "broker/topology/catalog.h"
#include "mgmt-ui/base/body/faults.h"
#include "mgmt-ui/features/alerts/incident.h"

namespace coney::management::alerts {

inline constexpr std::size_t kMostTargets = 16;

enum class Format : std::uint8_t { kJson, kSlack, kAlertmanager };

struct Target {
  std::string name{};
  std::string url{}, authorization{};  // Both are secrets.
  Format format{};
  Stage least_severity = Stage::kWarning;
  std::string vhost{};          // If it is set, the target gets only the findings of this vhost.
  std::string dashboard_url{};  // If it is set, alerts have links.
  // An imported parameter may be invalid. Such a target is sent nothing, and this says why.
  std::string fault{};

  bool wants(const Incident& incident) const {
    return incident.severity >= least_severity && (vhost.empty() || vhost == incident.vhost);
  }
  bool operator==(const Target&) const = default;
};

std::string parameter_of_target(std::string_view name);
// No fault quotes a value.
Target read_target(const std::string& name, const boost::json::value& settings, Faults& faults);
std::vector<Target> targets_in(const Catalog& catalog);
// What read_target() reads.
boost::json::object settings_of(const Target& target);
// Has no secrets: of the URL it shows only the scheme, the host and the port.
boost::json::object target_row(const Target& target);

}  // namespace coney::management::alerts
