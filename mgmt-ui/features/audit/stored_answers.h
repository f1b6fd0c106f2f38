#pragma once
// What the routes of the history and of the audit log have in common.

#include <boost/json.hpp>

#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/http/routing/call.h"
#include "persistence/storage_error.h"

namespace coney::management {

inline Answer switched_off(std::string_view setting) {
  return error_answer(409, "switched_off",
                      boost::json::string(std::string(setting) + " is 0 on this node."));
}
inline Answer audit_is_off() {
  return switched_off("management.audit.max_size");
}

// The error's message has a path, which is for the log alone.
inline Answer store_unavailable() {
  return error_answer(503, "service_unavailable",
                      "The node cannot use the file at present; see its log.");
}

// The vhosts that the caller asks for and may see, as AuditQuery takes them.
inline std::string visible_vhosts(const Call& call) {
  boost::json::array vhosts;
  if (const auto wanted = call.request.parameter("vhost")) {
    if (call.sees(*wanted)) vhosts.emplace_back(*wanted);
    return boost::json::serialize(vhosts);
  }
  if (call.caller.is_administrator()) return {};
  if (call.caller.is_monitoring()) vhosts.emplace_back("");
  for (const auto& [name, vhost] : call.catalog().vhosts()) {
    if (call.sees(name)) vhosts.emplace_back(name);
  }
  return boost::json::serialize(vhosts);
}

// Milliseconds since 1970.
inline std::int64_t read_time(const Request& request, std::string_view name, std::int64_t usual,
                              Faults& faults) {
  constexpr std::uint64_t kYear9999 = 253'402'300'799'000;
  return static_cast<std::int64_t>(
      read_number(request, name, static_cast<std::uint64_t>(usual), 0, kYear9999, faults));
}

}  // namespace coney::management
