#pragma once
// Who a request comes from, and what their tags let them do. RabbitMQ's rules: an administrator may
// do everything, a monitoring user sees the totals and clients of every vhost, a policymaker writes
// policies and parameters of vhosts that they may use; each of them may use the API, as may those
// tagged management.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/access/login/permits.h"
#include "broker/model/trace/audit_event.h"
#include "mgmt-ui/base/http/request.h"

namespace coney::management {

// What an endpoint asks for.
enum class Need : std::uint8_t { kNothing, kManagement, kPolicymaker, kMonitoring, kAdministrator };

// A user who has logged in, and what their backend's server has answered about them.
struct KnownUser {
  Principal principal;
  Permits permits{};

  // Returns nullopt if the server has to be asked.
  std::optional<bool> find(const Catalog& catalog, const Question& question) const;
};

struct Caller {
  std::string name;
  std::vector<std::string> tags;
  bool is_local = false;  // of a local socket: no user of the broker, no permission is asked for
  std::shared_ptr<KnownUser> user{};  // If it is null, the catalog has the permissions of `name`.

  bool has(std::string_view tag) const { return std::ranges::find(tags, tag) != tags.end(); }
  bool is_administrator() const { return is_local || has("administrator"); }
  bool is_monitoring() const { return is_administrator() || has("monitoring"); }
  bool is_policymaker() const { return is_administrator() || has("policymaker"); }
  bool may_manage() const { return is_monitoring() || is_policymaker() || has("management"); }
  bool meets(Need need) const;
  Principal principal() const {
    return user ? user->principal : Principal{.name = name, .given_tags = tags};
  }
};

// The route and the client are what the request says of itself.
ActorPtr actor_of(const std::string& user, const Request& request);

// Why a caller who does not meet it is refused; RabbitMQ's texts.
std::string_view refusal_text(Need need);

}  // namespace coney::management
