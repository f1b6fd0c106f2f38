#include "broker/topology/definitions/first_permissions.h"

namespace coney {

std::vector<PermissionRecord> first_permissions(const JsonObjectReader& vhosts,
                                                const std::string& user) {
  std::vector<PermissionRecord> all;
  for (const std::string& vhost : vhosts.keys()) {
    const JsonObjectReader patterns = vhosts.object(vhost);
    all.push_back({.user = user,
                   .vhost = vhost,
                   .configure = patterns.text("configure"),
                   .write = patterns.text("write"),
                   .read = patterns.text("read")});
  }
  return all;
}

}  // namespace coney
