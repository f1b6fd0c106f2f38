#pragma once
// The defaults for a new vhost: `default_users`, `default_limits` and `default_policies` of the
// configuration. One thread at a time.

#include <string_view>
#include <vector>

#include "broker/base/pattern/pattern.h"
#include "broker/config/config.h"
#include "broker/topology/vhost_quota.h"
#include "persistence/definitions/records.h"

namespace coney {

class NewVhostRules {
 public:
  NewVhostRules() = default;
  // REQUIRES: the patterns are valid, which the configuration loader has checked.
  explicit NewVhostRules(const VhostDefaults& defaults);

  // Fills in the limits that the record does not have, and returns those of the quota.
  Limits limit(VhostRecord& vhost) const;

  struct Grant {
    UserRecord user;  // Used if the user does not exist yet.
    PermissionRecord permission;
  };
  std::vector<Grant> users_of(std::string_view vhost) const;
  std::vector<PolicyRecord> policies_of(std::string_view vhost) const;

 private:
  template <typename Value>
  struct Rule {
    Pattern vhosts;
    Value value;
  };
  std::vector<Rule<Grant>> users_;
  std::vector<Rule<VhostDefaults::Limits>> limits_;
  std::vector<Rule<PolicyRecord>> policies_;
};

}  // namespace coney
