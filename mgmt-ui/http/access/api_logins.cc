#include "mgmt-ui/http/access/api_logins.h"

#include "broker/access/login/backend/credentials_digest.h"
#include "broker/base/log/log.h"
#include "mgmt-ui/http/access/admitted_login.h"

namespace coney::management {
namespace {

bool mentions_vhost(const erlang::Term& term) {
  return term.text.contains("${vhost}") || term == erlang::atom("vhost") ||
         std::ranges::any_of(term.elements, mentions_vhost);
}

}  // namespace

bool tags_depend_on_vhost(const LoginConfig& config) {
  const auto tags = config.ldap.queries.find("tags");
  return tags != config.ldap.queries.end() && mentions_vhost(tags->second);
}

std::optional<ApiLogins::Outcome> ApiLogins::recall(const std::string& key) {
  const std::shared_ptr<KnownUser>* known = recent_.find(key, Clock::now());
  if (!known) return std::nullopt;
  const auto& expires_at = (*known)->principal.expires_at;
  return Outcome{expires_at && *expires_at <= services_.wall_time() ? nullptr : *known};
}

const std::vector<ChainEntry>& ApiLogins::chain_for(const Request& request) {
  const LoginConfig& config = services_.config().logins;
  if (!request.login) return config.api_chain;
  const BackendKind backend = request.login->backend;
  const auto [chain, is_new] = chains_.try_emplace(backend, config.api_chain);
  if (!is_new) return chain->second;
  std::erase_if(chain->second, [&](const ChainEntry& entry) {
    return backend != (entry.authn == BackendKind::kCache ? config.cache.cached : entry).authn;
  });
  if (chain->second.empty()) chain->second = config.api_chain;  // Another node has another chain.
  return chain->second;
}

// Returns true if another attempt with the same password has been refused, or may be soon.
bool ApiLogins::spare_backend(const Attempt& attempt, const std::function<void()>& try_again,
                              const Then& then) {
  if (const bool* is_refused = is_refused_.find(attempt.digest, Clock::now());
      is_refused && *is_refused) {
    then({});
    return true;
  }
  const auto other = waiting_.lower_bound(attempt.digest);
  if (other == waiting_.end() || !other->first.starts_with(attempt.digest) ||
      waiting_.contains(attempt.key))
    return false;
  other->second.emplace_back([try_again](const Outcome&) { try_again(); });
  return true;
}

void ApiLogins::log_in(Credentials credentials, const Request& request, Then then) {
  Attempt attempt{.digest = digest_of({credentials.user, credentials.password}),
                  .user = credentials.user,
                  .peer = request.peer};
  if (tags_depend_on_vhost(services_.config().logins)) credentials.vhost = request.vhost;
  const auto key_for = [&](std::string_view backend) {
    return fmt::format("{}{} {} {}", attempt.digest, backend, request.peer.socket_address(),
                       credentials.vhost.value_or(""));
  };
  attempt.key = key_for("");
  if (const auto known = recall(attempt.key)) return then(*known);
  if (request.login) {
    attempt.key = key_for(to_string(request.login->backend));
    if (const auto known = recall(attempt.key)) return then(*known);
    if (spare_backend(attempt, [=, this] { log_in(credentials, request, then); }, then)) return;
  }
  std::vector<Then>& waiting = waiting_[attempt.key];
  waiting.push_back(std::move(then));
  if (waiting.size() != 1) return;
  auto outcome = services_.logins().log_in(
      {chain_for(request), std::move(credentials), directory_.catalog(), services_.suspension()},
      [this, attempt](LoginOutcome later) { take(attempt, std::move(later), true); });
  if (outcome) take(attempt, std::move(*outcome), false);
}

// Lists are filtered by vhost while they are written, when it is too late to ask.
void ApiLogins::take(const Attempt& attempt, LoginOutcome outcome, bool has_waited) {
  if (!outcome.principal) {
    if (outcome.steps.size() > 1 || outcome.steps.front().backend != BackendKind::kInternal) {
      log::warning(log::Category::kConnection, "HTTP: login of user '{}' from {} refused: {}",
                   attempt.user, attempt.peer.address, outcome.refusal());
    }
    return finish(attempt, {nullptr, outcome.has_failure()}, has_waited);
  }
  const auto user = std::make_shared<KnownUser>(KnownUser{std::move(*outcome.principal)});
  Permits::Questions questions;
  if (user->principal.rights && !user->principal.has_tag(directory_.catalog(), "administrator")) {
    for (const Vhost* vhost : directory_.vhosts()) {
      const Question question{.vhost = vhost->record->name,
                              .client = attempt.peer.socket_address()};
      if (!user->principal.decide_at_once(directory_.catalog(), question))
        questions.push_back(question.key());
    }
  }
  if (questions.empty()) return finish(attempt, {user}, has_waited);
  user->permits.ask(
      services_.logins(), user->principal, std::move(questions), services_.suspension(),
      [this, attempt, user] { finish(attempt, {user, user->permits.has_failure()}, true); });
}

void ApiLogins::finish(const Attempt& attempt, const Outcome& outcome, bool has_waited) {
  const bool is_kept = outcome.user && !outcome.has_failure &&
                       (has_waited || !outcome.user->principal.cache_key.empty());
  if (is_kept) recent_.add(attempt.key, outcome.user, Clock::now());
  const bool is_refused = !outcome.user && !outcome.has_failure;
  if (is_refused && has_waited) is_refused_.add(attempt.digest, true, Clock::now());
  if (bool* noted = is_refused_.find(attempt.digest, Clock::now())) *noted = is_refused;
  const auto waiting = waiting_.extract(attempt.key);
  if (!waiting) return;
  for (const Then& then : waiting.mapped()) then(outcome);
}

}  // namespace coney::management
