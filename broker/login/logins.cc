#include "broker/login/logins.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/login/backend/credentials_digest.h"
#include "broker/login/backend_runner.h"
#include "broker/login/http/http_backend.h"
#include "broker/login/internal_backend.h"
#include "broker/login/ldap/ldap_backend.h"
#include "broker/login/oauth/oauth_backend.h"

namespace coney {

std::string LoginOutcome::refusal() const {
  if (steps.size() == 1 && steps.front().backend == BackendKind::kInternal)
    return steps.front().verdict.reason;
  std::string text;
  for (const Step& step : steps) {
    if (step.verdict.is_allowed()) continue;
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", to_string(step.backend),
                        step.verdict.reason);
  }
  return text;
}

bool LoginOutcome::has_failure() const {
  return std::ranges::any_of(steps, [](const Step& step) { return step.verdict.has_failed(); });
}

// One login on its way along a chain. It runs on the client's thread.
class Logins::Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(Logins& logins, Request request, Then then)
      : logins_(logins), request_(std::move(request)), then_(std::move(then)) {}

  // Returns nullopt while a server is being asked.
  std::optional<LoginOutcome> go_on() {
    while (!outcome_.principal && entry_ != request_.chain.size()) {
      std::optional<LoginAnswer> answer = ask();
      if (!answer) return std::nullopt;
      take(std::move(*answer));
    }
    return std::move(outcome_);
  }

 private:
  using Role = LoginOutcome::Step::Role;

  // The entry's backends, with those behind the cache in its place.
  ChainEntry backends() const {
    ChainEntry entry = request_.chain[entry_];
    if (entry.authn == BackendKind::kCache) entry.authn = logins_.cached_.authn;
    if (entry.authz == BackendKind::kCache) entry.authz = logins_.cached_.authz;
    return entry;
  }
  BackendKind backend() const { return authenticated_ ? backends().authz : backends().authn; }

  Credentials credentials() const {
    if (!authenticated_) return request_.credentials;
    return {authenticated_->user, request_.credentials.password, true};
  }

  // The catalog and a token need no cache, and a cached token could outlive its expiry.
  std::string cache_key(BackendKind named) const {
    const bool asks_server = backend() == BackendKind::kHttp || backend() == BackendKind::kLdap;
    return named == BackendKind::kCache && asks_server ? digest_of(credentials()) : "";
  }

  std::optional<LoginAnswer> ask() {
    if (backend() == BackendKind::kInternal)
      return log_in_internally(request_.catalog, credentials());
    const ChainEntry named = request_.chain[entry_];
    const std::string key = cache_key(authenticated_ ? named.authz : named.authn);
    BackendRunner& runner = logins_.runner(backend());
    if (auto answer = runner.log_in_at_once(credentials(), key)) return answer;
    const auto slot = std::make_shared<LoginAnswer>();
    const Wake wake =
        request_.suspend([self = shared_from_this(), slot] { self->answered(*slot); });
    runner.log_in(credentials(), key, [slot, wake](LoginAnswer answer) {
      *slot = std::move(answer);
      wake();
    });
    return std::nullopt;
  }

  void answered(LoginAnswer answer) {
    take(std::move(answer));
    if (auto outcome = go_on()) then_(std::move(*outcome));
  }

  void take(LoginAnswer answer) {
    const Role role = backends().authn == backends().authz ? Role::kBoth
                      : authenticated_                     ? Role::kAuthorization
                                                           : Role::kAuthentication;
    outcome_.steps.push_back({backend(), role, answer.verdict});
    if (!answer.verdict.is_allowed()) {
      authenticated_.reset();
      ++entry_;
    } else if (role == Role::kAuthentication) {
      authenticated_ = std::move(answer);
    } else {
      admit(std::move(answer));
    }
  }

  void admit(LoginAnswer answer) {
    if (authenticated_) std::ranges::copy(authenticated_->tags, std::back_inserter(answer.tags));
    outcome_.principal = {authenticated_ ? authenticated_->user : answer.user,
                          backends(),
                          std::move(answer.tags),
                          std::move(answer.rights),
                          answer.expires_at,
                          cache_key(request_.chain[entry_].authz)};
  }

  Logins& logins_;
  const Request request_;
  const Then then_;
  std::size_t entry_ = 0;
  std::optional<LoginAnswer> authenticated_;  // By the entry's first backend, if it has two.
  LoginOutcome outcome_;
};

Logins::Logins() = default;
Logins::~Logins() = default;

SetupResult<std::unique_ptr<Logins>> Logins::open(const LoginConfig& config) {
  auto logins = std::make_unique<Logins>();
  logins->cached_ = config.cache.cached;
  const auto add = [&](std::shared_ptr<Backend> backend, BackendRunner::Options options) {
    options.cache = config.cache;
    logins->runners_[options.kind] = std::make_unique<BackendRunner>(std::move(backend), options);
  };
  if (config.uses(BackendKind::kHttp)) {
    auto backend = open_http_backend(config.http);
    if (!backend) return backend.error();
    add(*backend, {BackendKind::kHttp, {.longest_wait = config.http.request_timeout}});
  }
  if (config.uses(BackendKind::kLdap)) {
    auto backend = open_ldap_backend(config.ldap);
    if (!backend) return backend.error();
    add(*backend,
        {.kind = BackendKind::kLdap,
         .limits = {.threads = config.ldap.pool_size, .longest_wait = config.ldap.timeout},
         .logs_decisions = config.ldap.logs});
  }
  if (config.uses(BackendKind::kOauth2)) {
    auto backend = OauthBackend::open(config.oauth);
    if (!backend) return backend.error();
    logins->oauth_ = *backend;
    add(*backend, {BackendKind::kOauth2, {.threads = 8}});
  }
  return logins;
}

std::optional<LoginOutcome> Logins::log_in(Request request, Then then) {
  return std::make_shared<Attempt>(*this, std::move(request), std::move(then))->go_on();
}

void Logins::ask(const Principal& principal, std::string question_key,
                 std::function<void(Verdict)> then) {
  runner(principal.backends.authz)
      .ask(principal.rights, std::move(question_key), principal.cache_key, std::move(then));
}

void Logins::tick() {
  for (const auto& [kind, runner] : runners_) runner->tick();
}

void Logins::clear_cache() {
  for (const auto& [kind, runner] : runners_) runner->clear_cache();
}

std::vector<BackendHealth> Logins::health() const {
  std::vector<BackendHealth> all;
  all.reserve(runners_.size());
  for (const auto& [kind, runner] : runners_) all.push_back(runner->health());
  return all;
}

}  // namespace coney
