#include "mgmt-ui/http/routing/passed_grants.h"

#include <set>

#include "persistence/fields.h"

namespace coney::management {
namespace {

constexpr std::string_view kGrantsHeader = "x-coney-grants";

class PassedGrants final : public Rights {
 public:
  explicit PassedGrants(std::set<std::string> keys) : keys_(std::move(keys)) {}

  std::optional<bool> decide_at_once(const Question& question,
                                     std::string* /*reason*/) const override {
    return keys_.contains(question.key());
  }

 private:
  const std::set<std::string> keys_;
};

}  // namespace

void pass_grants_on(const Call& call, Request& request) {
  if (!call.caller.user || !call.caller.user->principal.rights) return;
  std::vector<std::string> keys(call.granted.begin(), call.granted.end());
  for (const Vhost* vhost : call.directory.vhosts()) {
    Question question = call.vhost_question(vhost->record->name);
    if (call.caller.user->find(call.catalog(), question) != true) continue;
    question.client = request.peer.address;  // The other node does not learn of a proxy.
    keys.push_back(question.key());
  }
  std::string bytes;
  FieldWriter fields(bytes);
  fields(keys);
  request.headers.emplace_back(kGrantsHeader, std::move(bytes));
}

std::shared_ptr<KnownUser> user_with_passed_grants(const NodeRequest& asked) {
  const std::string_view bytes = asked.request.header(kGrantsHeader);
  if (bytes.empty()) return nullptr;
  std::vector<std::string> keys;
  FieldReader fields(bytes);
  fields(keys);
  return std::make_shared<KnownUser>(KnownUser{
      {.name = asked.user,
       .backends = {BackendKind::kCache, BackendKind::kCache},  // The catalog has no part.
       .given_tags = asked.tags,
       .rights = std::make_shared<PassedGrants>(std::set<std::string>(keys.begin(), keys.end()))}});
}

}  // namespace coney::management
