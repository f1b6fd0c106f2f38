#include "broker/access/login/logins.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <cassert>

#include "broker/access/login/backend_runner.h"
#include "broker/access/login/http/http_backend.h"
#include "broker/access/login/ldap/ldap_backend.h"
#include "broker/access/login/login_attempt.h"
#include "broker/access/login/oauth/oauth_backend.h"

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

Logins::Logins() = default;
Logins::~Logins() = default;

SetupResult<std::unique_ptr<Logins>> Logins::open(const LoginConfig& config) {
  auto logins = std::make_unique<Logins>();
  logins->cached_ = config.cache.cached;
  std::vector<std::string> faults;
  const auto add = [&](const auto& backend, BackendRunner::Options options) {
    if (!backend) return faults.push_back(backend.error().reason);
    options.cache = config.cache;
    logins->runners_[options.kind] = std::make_unique<BackendRunner>(*backend, options);
  };
  if (config.uses(BackendKind::kHttp)) {
    add(open_http_backend(config.http),
        {BackendKind::kHttp, {.longest_wait = config.http.request_timeout}});
  }
  if (config.uses(BackendKind::kLdap)) {
    add(open_ldap_backend(config.ldap),
        {.kind = BackendKind::kLdap,
         .limits = {.threads = config.ldap.pool_size, .longest_wait = config.ldap.timeout},
         .logs_decisions = config.ldap.logs});
  }
  if (config.uses(BackendKind::kOauth2)) {
    const auto backend = OauthBackend::open(config.oauth);
    if (backend) logins->oauth_ = *backend;
    add(backend, {BackendKind::kOauth2, {.threads = 8}});
  }
  if (faults.empty()) return logins;
  return SetupError{fmt::format("{}", fmt::join(faults, "; "))};
}

std::optional<LoginOutcome> Logins::log_in(Request request, Then then) {
  return std::make_shared<Attempt>(*this, std::move(request), std::move(then))->go_on();
}

void Logins::ask(const Principal& principal, const std::string& question_key,
                 const std::function<void(Verdict)>& then) {
  std::vector<Authorizer> asked = principal.further;
  asked.push_back({principal.backends.authz, principal.rights, principal.cache_key});
  std::erase_if(asked, [question = Question::from_key(question_key)](const Authorizer& each) {
    return !each.rights || each.rights->decide_at_once(question, nullptr).has_value();
  });
  assert(!asked.empty());
  // Each backend's thread writes its own verdict, and the last thread reports the worst one.
  const auto verdicts = std::make_shared<std::vector<Verdict>>(asked.size());
  const auto left = std::make_shared<std::atomic<std::size_t>>(asked.size());
  for (std::size_t n = 0; n != asked.size(); ++n) {
    const auto take = [verdicts, left, n, then](Verdict verdict) {
      (*verdicts)[n] = std::move(verdict);
      if (--*left == 0) then(*std::ranges::max_element(*verdicts, {}, &Verdict::outcome));
    };
    runner(asked[n].backend).ask(asked[n].rights, question_key, asked[n].cache_key, take);
  }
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
