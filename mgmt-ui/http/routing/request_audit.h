#pragma once
// The audit entries of HTTP requests that are refused, or that change something other than the
// definitions. The topology reports changes of definitions, and handlers those of messages.

#include <array>
#include <span>

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

struct AuditedRequest {
  Method method;
  std::string_view pattern, kind, action;
  std::array<std::string_view, 4> fields{};  // These fields of the body go into the entry.
};
std::span<const AuditedRequest> audited_requests();

void audit_refusal(const Route& route, const Call& call);
void audit_request(const Route& route, const Call& call, const Answer& answer);

}  // namespace coney::management
