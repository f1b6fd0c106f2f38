#include "mgmt-ui/api/access/api_logins.h"

#include "broker/log/log.h"
#include "broker/login/backend/credentials_digest.h"

namespace coney::management {
namespace {

bool mentions_vhost(const erlang::Term& term) {
  return term.text.find("${vhost}") != std::string::npos ||
         std::ranges::any_of(term.elements, mentions_vhost);
}

bool tags_depend_on_vhost(const LoginConfig& config) {
  const auto tags = config.ldap.queries.find("tags");
  return tags != config.ldap.queries.end() && mentions_vhost(tags->second);
}

}  // namespace

void ApiLogins::log_in(Credentials credentials, const Peer& peer, Then then) {
  if (!tags_depend_on_vhost(services_.config().logins)) credentials.vhost.reset();
  const Attempt attempt{digest_of(credentials) + peer.socket_address(), credentials.user, peer};
  if (const std::shared_ptr<KnownUser>* known = recent_.find(attempt.key, Clock::now())) {
    const auto& expires_at = (*known)->principal.expires_at;
    return then({expires_at && *expires_at <= services_.wall_time() ? nullptr : *known});
  }
  std::vector<Then>& waiting = waiting_[attempt.key];
  waiting.push_back(std::move(then));
  if (waiting.size() != 1) return;
  auto outcome = services_.logins().log_in(
      {services_.config().logins.api_chain, std::move(credentials), directory_.catalog(),
       services_.suspension()},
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
  user->permits.ask(services_.logins(), user->principal, std::move(questions),
                    services_.suspension(), [this, attempt, user] {
                      finish(attempt, {user, user->permits.has_failure()}, true);
                    });
}

void ApiLogins::finish(const Attempt& attempt, const Outcome& outcome, bool has_waited) {
  const bool is_kept = outcome.user && !outcome.has_failure &&
                       (has_waited || !outcome.user->principal.cache_key.empty());
  if (is_kept) recent_.add(attempt.key, outcome.user, Clock::now());
  const auto waiting = waiting_.extract(attempt.key);
  if (!waiting) return;
  for (const Then& then : waiting.mapped()) then(outcome);
}

}  // namespace coney::management
