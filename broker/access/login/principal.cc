#include "broker/access/login/principal.h"

#include <algorithm>

#include "broker/access/login/internal_backend.h"

namespace coney {
namespace {

const User* internal_user_of(const Principal& principal, const Catalog& catalog) {
  return principal.backends.names(BackendKind::kInternal) ? catalog.find_user(principal.name)
                                                          : nullptr;
}

}  // namespace

std::vector<std::string> Principal::tags(const Catalog& catalog) const {
  const User* user = internal_user_of(*this, catalog);
  std::vector<std::string> all = user ? user->record->tags : std::vector<std::string>();
  for (const std::string& tag : given_tags) {
    if (std::ranges::count(all, tag) == 0) all.push_back(tag);
  }
  return all;
}

bool Principal::has_tag(const Catalog& catalog, std::string_view tag) const {
  const User* user = internal_user_of(*this, catalog);
  return std::ranges::count(given_tags, tag) != 0 ||
         (user && std::ranges::count(user->record->tags, tag) != 0);
}

std::optional<bool> Principal::decide_at_once(const Catalog& catalog, const Question& question,
                                              std::string* reason) const {
  const auto decide = [&](const Rights* own) -> std::optional<bool> {
    if (own) return own->decide_at_once(question, reason);
    if (reason) *reason = explain_internally(catalog, name, question);
    return decide_internally(catalog, name, question);
  };
  std::optional<bool> decision = decide(rights.get());
  for (const Authorizer& each : further) {
    if (decision == false) break;
    if (const auto next = decide(each.rights.get()); next != true) decision = next;
  }
  return decision;
}

std::string refusal_detail(const Principal& principal, const Verdict& verdict) {
  const std::string backend =
      "rabbit_auth_backend_" + std::string(to_string(principal.backends.authz));
  if (verdict.has_failed()) return ", backend " + backend + " returned an error";
  return verdict.for_client.empty() ? "" : " by backend " + backend + ": " + verdict.for_client;
}

}  // namespace coney
