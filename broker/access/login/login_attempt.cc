#include "broker/access/login/login_attempt.h"

#include <algorithm>
#include <cassert>

#include "broker/access/login/backend/credentials_digest.h"
#include "broker/access/login/backend_runner.h"
#include "broker/access/login/internal_backend.h"

namespace coney {

std::optional<LoginOutcome> Logins::Attempt::go_on() {
  while (!outcome_.principal && (!turns_.empty() || next_entry_ != request_.chain.size())) {
    if (turns_.empty()) begin(request_.chain[next_entry_++]);
    std::optional<LoginAnswer> answer = ask();
    if (!answer) return std::nullopt;
    take(std::move(*answer));
  }
  return std::move(outcome_);
}

// The backends that give tags authorize first, because an HTTP backend is told the tags. The last
// backend provides Principal::rights, which a new token can replace.
void Logins::Attempt::begin(const ChainEntry& entry) {
  using enum BackendKind;
  const auto authorizes = [&entry](BackendKind kind) {
    return entry.authz == kind || std::ranges::count(entry.further_authz, kind) != 0;
  };
  const ChainEntry& cached = logins_.cached_;
  turns_ = {{entry.authn == kCache ? cached.authn : entry.authn, Role::kAuthentication,
             entry.authn == kCache}};
  for (const BackendKind kind : {kInternal, kLdap, kHttp, kOauth2}) {
    if (authorizes(kind) || (authorizes(kCache) && cached.authz == kind))
      turns_.push_back({kind, Role::kAuthorization, !authorizes(kind)});
  }
  assert(turns_.size() >= 2);
  if (turns_.size() != 2 || turns_[0].backend != turns_[1].backend) return;
  turns_.pop_back();
  turns_.front().role = Role::kBoth;
}

Credentials Logins::Attempt::credentials() const {
  const Credentials& given = request_.credentials;
  if (turns_.front().role != Role::kAuthorization) return given;
  return {principal_.name, given.password, true, given.vhost, principal_.tags(request_.catalog),
          given.client_id};
}

// The catalog and a token need no cache, and a cached token could outlive its expiry.
std::string Logins::Attempt::cache_key(bool is_cached) const {
  const BackendKind backend = turns_.front().backend;
  const bool asks_server = backend == BackendKind::kHttp || backend == BackendKind::kLdap;
  return is_cached && asks_server ? digest_of(credentials()) : "";
}

std::optional<LoginAnswer> Logins::Attempt::ask() {
  const Turn turn = turns_.front();
  if (turn.backend == BackendKind::kInternal)
    return log_in_internally(request_.catalog, credentials());
  const std::string key = cache_key(turn.is_cached);
  BackendRunner& runner = logins_.runner(turn.backend);
  if (auto answer = runner.log_in_at_once(credentials(), key)) return answer;
  const auto slot = std::make_shared<LoginAnswer>();
  const Wake wake = request_.suspend([self = shared_from_this(), slot] {
    self->take(*slot);
    if (auto outcome = self->go_on()) self->then_(std::move(*outcome));
  });
  runner.log_in(credentials(), key, [slot, wake](LoginAnswer answer) {
    *slot = std::move(answer);
    wake();
  });
  return std::nullopt;
}

void Logins::Attempt::take(LoginAnswer answer) {
  const Turn turn = turns_.front();
  outcome_.steps.push_back({turn.backend, turn.role, answer.verdict});
  if (!answer.verdict.is_allowed()) return turns_.clear();
  if (turn.role != Role::kAuthorization)
    principal_ = {answer.user, {turn.backend, turn.backend}, std::exchange(answer.tags, {})};
  if (turn.role != Role::kAuthentication) authorize(std::move(answer));
  turns_.erase(turns_.begin());
  if (turns_.empty()) outcome_.principal = std::move(principal_);
}

// As in RabbitMQ, neither an HTTP backend nor a token adds tags when it only provides permissions.
void Logins::Attempt::authorize(LoginAnswer answer) {
  const Turn turn = turns_.front();
  const bool names_cache = request_.chain[next_entry_ - 1].authz == BackendKind::kCache;
  std::string key = cache_key(turn.role == Role::kBoth ? names_cache : turn.is_cached);
  if (turn.backend == BackendKind::kLdap) {
    std::vector<std::string>& tags = principal_.given_tags;
    tags.insert(tags.begin(), answer.tags.begin(), answer.tags.end());
  }
  if (turns_.size() != 1) {
    principal_.backends.further_authz.push_back(turn.backend);
    return principal_.further.push_back({turn.backend, std::move(answer.rights), std::move(key)});
  }
  assert(answer.rights || principal_.further.empty());
  principal_.backends.authz = turn.backend;
  principal_.rights = std::move(answer.rights);
  principal_.expires_at = answer.expires_at;
  principal_.cache_key = std::move(key);
}

}  // namespace coney
