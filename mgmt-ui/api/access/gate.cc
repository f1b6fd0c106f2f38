#include "mgmt-ui/api/access/gate.h"

#include <boost/json.hpp>

#include "broker/auth/loopback.h"
#include "broker/config/config.h"
#include "broker/log/log.h"
#include "mgmt-ui/api/http/base64.h"
#include "mgmt-ui/api/services/services.h"

namespace coney::management {
namespace {

using log::Category;

constexpr std::size_t kMaxCredentials = 16'384;

// Scripts of a page say that they are one: for them a browser is not to ask for the credentials.
Answer no_credentials(const Request& request) {
  Answer answer = empty_answer(401);
  if (request.header("x-requested-with") == "XMLHttpRequest") return answer;
  answer.headers.emplace_back("www-authenticate", "Basic realm=\"RabbitMQ Management\"");
  return answer;
}

AuditEvent failed_login(const std::string& user, const Request& request, std::string_view reason) {
  const ActorPtr actor = actor_of(user, request);
  return {.actor = actor,
          .category = AuditCategory::kRefusals,
          .kind = "access",
          .action = "login_failed",
          .name = actor->user,
          .reason = std::string(reason)};
}

Answer wrong_credentials() {
  return error_answer(401, "not_authorized", "Not_Authorized");
}

Answer passwords_disabled() {
  return not_authorised("HTTP access denied: basic auth disabled");
}

Answer backend_failure() {
  return error_answer(503, "login_backend_failure", "A login backend does not answer.");
}

Answer too_many_failures() {
  Answer answer =
      error_answer(429, "too_many_requests",
                   "Too many logins from this address have failed. Try again in a few seconds.");
  answer.headers.emplace_back("retry-after", "5");
  return answer;
}

std::string cookie_value(std::string_view header, std::string_view name) {
  while (!header.empty()) {
    const std::size_t end = std::min(header.find(';'), header.size());
    std::string_view pair = header.substr(0, end);
    header.remove_prefix(std::min(end + 1, header.size()));
    while (pair.starts_with(' ')) pair.remove_prefix(1);
    if (pair.size() > name.size() && pair.starts_with(name) && pair[name.size()] == '=') {
      return std::string(pair.substr(name.size() + 1));
    }
  }
  return {};
}

std::string cookie(std::string_view token, std::string_view attributes) {
  return std::string(kSessionCookie)
      .append("=")
      .append(token)
      .append("; Path=/; HttpOnly; SameSite=Strict")
      .append(attributes);
}

// Would a browser send it without asking first (the Fetch standard's CORS-safelisted requests)?
bool is_simple(const Request& request) {
  if (request.method != Method::kPost) return false;
  std::string type(
      request.header("content-type").substr(0, request.header("content-type").find(';')));
  while (type.ends_with(' ')) type.pop_back();
  std::ranges::transform(type, type.begin(), [](unsigned char c) { return std::tolower(c); });
  return type.empty() || type == "text/plain" || type == "multipart/form-data" ||
         type == "application/x-www-form-urlencoded";
}

bool starts_with_word(std::string_view text, std::string_view word) {
  if (text.size() <= word.size() || text[word.size()] != ' ') return false;
  return std::ranges::equal(text.substr(0, word.size()), word, {},
                            [](char c) { return std::tolower(static_cast<unsigned char>(c)); });
}

}  // namespace

void Gate::check(const Request& request, Clock::time_point now, const Then& then) {
  if (request.peer.local_user) {
    return then(
        Caller{.name = *request.peer.local_user, .tags = {"administrator"}, .is_local = true});
  }
  const std::string_view header = request.header("authorization");
  if (starts_with_word(header, "basic")) return check_basic(request, header.substr(6), now, then);
  if (starts_with_word(header, "bearer") && services_.logins().oauth())
    return check({"", std::string(header.substr(7))}, request, now, then);
  header.empty() ? check_session(request, now, then) : then(refuse(request, "", now));
}

void Gate::check_basic(const Request& request, std::string_view credentials, Clock::time_point now,
                       const Then& then) {
  if (services_.config().logins.api_refuses_passwords) return then(passwords_disabled());
  if (credentials.size() > kMaxCredentials) credentials = {};
  const auto decoded = decode_base64(credentials);
  const std::size_t colon = decoded ? decoded->find(':') : std::string::npos;
  if (colon == std::string::npos) return then(empty_answer(400));
  check({decoded->substr(0, colon), decoded->substr(colon + 1)}, request, now, then);
}

void Gate::check(Credentials credentials, const Request& request, Clock::time_point now,
                 const Then& then) {
  if (services_.config().logins.api_refuses_passwords && !credentials.user.empty())
    return then(passwords_disabled());
  if (!failed_.may_try(request.peer.address, now)) return then(too_many_failures());
  const auto finish = [this, request, user = credentials.user, now,
                       then](const ApiLogins::Outcome& outcome) {
    then(outcome.user ? admit(outcome, request, now) : refuse(request, user, now));
  };
  credentials.vhost = request.vhost;
  logins_.log_in(std::move(credentials), request.peer, finish);
}

// A session outlives a failure of its backend, and its expiry is no failed attempt.
void Gate::check_session(const Request& request, Clock::time_point now, const Then& then) {
  const std::string token = cookie_value(request.header("cookie"), kSessionCookie);
  const auto* session = token.empty() ? nullptr : sessions_.find(token, now);
  if (!session) return then(no_credentials(request));
  const auto password = session->password(token);
  if (!password) {
    const User* user = directory_.find_user(session->user);
    if (!user || user->record->password_hash != session->password_hash)
      return then(no_credentials(request));
    return then(admit({.name = user->record->name, .tags = user->record->tags}, request));
  }
  logins_.log_in({.user = session->user, .password = password, .vhost = request.vhost},
                 request.peer,
                 [this, request, ended = no_credentials(request), now,
                  then](const ApiLogins::Outcome& outcome) {
                   if (outcome.user) return then(admit(outcome, request, now));
                   then(outcome.has_failure ? backend_failure() : ended);
                 });
}

Gate::Checked Gate::admit(const ApiLogins::Outcome& outcome, const Request& request,
                          Clock::time_point now) {
  const Principal& principal = outcome.user->principal;
  if (!is_allowed_from(principal.name, request.peer.socket_address(),
                       services_.live_settings().loopback_users)) {
    log::warning(Category::kConnection, "HTTP: user '{}' may only log in from localhost",
                 principal.name);
    return refuse(request, principal.name, now);
  }
  if (outcome.has_failure) return backend_failure();
  return admit(
      {.name = principal.name, .tags = principal.tags(directory_.catalog()), .user = outcome.user},
      request);
}

Answer Gate::refuse(const Request& request, const std::string& user, Clock::time_point now) {
  const Peer& peer = request.peer;
  services_.audit(failed_login(user, request, "the credentials were refused"));
  ++attempts_.failed;
  failed_.failed(peer.address, now);
  if (!failed_.may_try(peer.address, now)) {
    log::warning(Category::kConnection, "HTTP: too many failed logins from {}", peer.address);
  }
  return wrong_credentials();
}

Gate::Checked Gate::admit(Caller caller, const Request& request) {
  ++attempts_.succeeded;
  if (caller.may_manage()) return caller;
  services_.audit(failed_login(caller.name, request, refusal_text(Need::kManagement)));
  return not_authorised(refusal_text(Need::kManagement));
}

std::string Gate::open_session(const Caller& caller, const Credentials& credentials, bool secure,
                               Clock::time_point now) {
  const auto lifetime = services_.config().management.login_session_timeout;
  const User* user = caller.principal().is_internal() ? directory_.find_user(caller.name) : nullptr;
  const std::string token =
      user ? sessions_.open(caller.name, user->record->password_hash, now + lifetime)
           : sessions_.open_with_password(caller.name, credentials.user, *credentials.password,
                                          now + lifetime);
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lifetime).count();
  return cookie(token, "; Max-Age=" + std::to_string(seconds) + (secure ? "; Secure" : ""));
}

std::string Gate::close_session(const Request& request) {
  sessions_.close(cookie_value(request.header("cookie"), kSessionCookie));
  return cookie("", "; Max-Age=0");
}

OriginAccess origin_access(const Request& request, const Config& config) {
  const std::string_view origin = request.header("origin");
  const auto& allowed = config.management.cors_origins;
  if (origin.empty() || origin == "null") return OriginAccess::kNone;
  if (std::ranges::find(allowed, origin) != allowed.end()) return OriginAccess::kWithCredentials;
  const bool any = std::ranges::find(allowed, "*") != allowed.end();
  return any ? OriginAccess::kWithoutCredentials : OriginAccess::kNone;
}

bool is_cross_site(const Request& request, const Config& config) {
  std::string_view origin = request.header("origin");
  if (origin.empty()) return request.header("sec-fetch-site") == "cross-site";
  const std::size_t scheme = origin.find("://");
  if (scheme != origin.npos) origin.remove_prefix(scheme + 3);
  if (origin == request.header("host") || origin == request.header("x-forwarded-host")) {
    return false;
  }
  const OriginAccess access = origin_access(request, config);
  if (access == OriginAccess::kWithoutCredentials) return is_simple(request);
  return access == OriginAccess::kNone;
}

}  // namespace coney::management
