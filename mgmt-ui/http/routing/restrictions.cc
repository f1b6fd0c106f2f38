#include "mgmt-ui/http/routing/restrictions.h"

namespace coney::management {
namespace {

// An empty segment of the pattern stands for any segment.
bool has_path(const Request& request, std::initializer_list<std::string_view> pattern) {
  return std::ranges::equal(pattern, request.path,
                            [](std::string_view wanted, const std::string& segment) {
                              return wanted.empty() || wanted == segment;
                            });
}

}  // namespace

std::optional<Answer> check_restrictions(const Call& call) {
  const Request& request = call.request;
  const ManagementConfig& config = call.config().management;
  if (call.caller.is_local || request.method == Method::kGet || request.method == Method::kHead)
    return std::nullopt;
  if (config.forbids_operator_policy_changes &&
      (has_path(request, {"api", "operator-policies", "", ""}) ||
       has_path(request, {"api", "parameters", "operator_policy", "", ""}))) {
    return error_answer(405, "method_not_allowed",
                        "Broker settings disallow editing of operator policies.");
  }
  if (config.forbids_replica_changes &&
      (has_path(request, {"api", "queues", "quorum", "", "", "replicas", ""}) ||
       has_path(request, {"api", "queues", "quorum", "replicas", "on", "", ""}))) {
    return error_answer(405, "method_not_allowed",
                        "Broker settings disallow quorum queue replica operations.");
  }
  return std::nullopt;
}

bool is_guarded_reference(const Request& request, const ManagementConfig& config) {
  return config.reference_needs_login && has_path(request, {"api", "index.html"});
}

}  // namespace coney::management
