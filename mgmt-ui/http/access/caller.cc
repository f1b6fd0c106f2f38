#include "mgmt-ui/http/access/caller.h"

namespace coney::management {

std::optional<bool> KnownUser::find(const Catalog& catalog, const Question& question) const {
  if (const auto at_once = principal.decide_at_once(catalog, question)) return at_once;
  const Verdict* verdict = permits.find(question);
  return verdict ? std::optional(verdict->is_allowed()) : std::nullopt;
}

bool Caller::meets(Need need) const {
  switch (need) {
    case Need::kNothing:
      return true;
    case Need::kManagement:
      return may_manage();
    case Need::kPolicymaker:
      return is_policymaker();
    case Need::kMonitoring:
      return is_monitoring();
    case Need::kAdministrator:
      return is_administrator();
  }
  return false;
}

std::string_view refusal_text(Need need) {
  switch (need) {
    case Need::kMonitoring:
      return "Not monitor user";
    case Need::kPolicymaker:
      return "User not authorised to access object";
    case Need::kAdministrator:
      return "Not administrator user";
    default:
      return "Not management user";
  }
}

ActorPtr actor_of(const std::string& user, const Request& request) {
  constexpr std::size_t kLongest = 255;
  const std::string client(request.header("user-agent").substr(0, kLongest));
  const bool is_dashboard = request.header("x-requested-with") == "XMLHttpRequest";
  return std::make_shared<const Actor>(
      Actor{user.substr(0, kLongest),
            request.peer.address.empty() ? "the local socket" : request.peer.address, client,
            client == "coneyctl" ? "coneyctl"
            : is_dashboard       ? "dashboard"
                                 : "http"});
}

}  // namespace coney::management
