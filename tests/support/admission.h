#pragma once
// Api::admit() for tests whose logins need no server.

#include <optional>

#include "mgmt-ui/http/routing/api.h"

namespace coney::management {

inline Api::Admission admit_at_once(Api& api, Request head) {
  std::optional<Api::Admission> admission;
  api.admit(std::move(head), [&admission](Api::Admission given) { admission = std::move(given); });
  return std::move(admission).value();
}

}  // namespace coney::management
