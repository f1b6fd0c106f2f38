#include "mgmt-ui/http/access/gate.h"

#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "broker/config/config.h"
#include "broker/model/auth/loopback.h"
#include "mgmt-ui/base/http/base64.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {
namespace {

using log::Category;

constexpr std::size_t kMaxCredentials = 16'384;
constexpr std::string_view kSessionHeader = "x-coney-session";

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
  if (request.login && request.login->has_ended) return then(wrong_credentials());
  if (request.login && request.login->relayed) return then(check_relayed(request, now));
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
  if (!request.login && !failed_.may_try(request.peer.address, now))
    return then(too_many_failures());
  const auto finish = [this, request, user = credentials.user, now,
                       then](const ApiLogins::Outcome& outcome) {
    if (request.login && outcome.has_failure) return then(backend_failure());
    then(outcome.user ? admit(outcome, request, now) : refuse(request, user, now));
  };
  logins_.log_in(std::move(credentials), request, finish);
}

// A session outlives a failure of its backend, and its expiry is no failed attempt. A refusal
// closes it, or else each request would present the refused password again.
void Gate::check_session(const Request& request, Clock::time_point now, const Then& then) {
  const std::string token = cookie_value(request.header("cookie"), kSessionCookie);
  const auto* session = token.empty() ? nullptr : sessions_.find(token, now);
  if (!session) return then(no_credentials(request));
  const auto password = session->password(token);
  if (!password) {
    const User* user = directory_.find_user(session->user);
    if (!user || user->record->password_hash != session->password_hash)
      return then(no_credentials(request));
    return then(admit({.name = user->record->name, .tags = user->record->tags}, request, now));
  }
  const auto finish = [this, request, token, now, then](const ApiLogins::Outcome& outcome) {
    if (outcome.user) return then(admit(outcome, request, now));
    if (outcome.has_failure) return then(backend_failure());
    sessions_.close(token);
    then(no_credentials(request));
  };
  logins_.log_in({session->user, password}, request, finish);
}

void Gate::pass_session_on(const Request& request, Request& relayed) {
  const std::string token = cookie_value(request.header("cookie"), kSessionCookie);
  if (!token.empty() && request.header("authorization").empty())
    relayed.headers.emplace_back(kSessionHeader, LoginSessions::digest_of(token));
}

std::shared_ptr<AdmittedLogin> Gate::relayed_login(const NodeRequest& asked) const {
  const User* user = directory_.find_user(asked.user);
  if (!user) return nullptr;
  AdmittedLogin::Relayed relayed{asked.user, user->record->password_hash, asked.tags,
                                 std::string(asked.request.header(kSessionHeader))};
  for (const std::string& tag : user->record->tags) std::erase(relayed.given_tags, tag);
  return std::make_shared<AdmittedLogin>(AdmittedLogin{.relayed = std::move(relayed)});
}

Gate::Checked Gate::check_relayed(const Request& request, Clock::time_point now) const {
  const AdmittedLogin::Relayed& login = *request.login->relayed;
  const User* user = directory_.find_user(login.user);
  if (!user || user->record->password_hash != login.password_hash ||
      (!login.session.empty() && !sessions_.find_by_digest(login.session, now)))
    return wrong_credentials();
  const Principal principal{.name = login.user, .given_tags = login.given_tags};
  return Caller{login.user, principal.tags(directory_.catalog())};
}

Gate::Checked Gate::admit(const ApiLogins::Outcome& outcome, const Request& request,
                          Clock::time_point now) {
  if (outcome.has_failure) return backend_failure();
  const Principal& principal = outcome.user->principal;
  return admit(
      {.name = principal.name, .tags = principal.tags(directory_.catalog()), .user = outcome.user},
      request, now);
}

Answer Gate::refuse(const Request& request, const std::string& user, Clock::time_point now) {
  if (request.login) {
    request.login->has_ended = true;
    return wrong_credentials();
  }
  const Peer& peer = request.peer;
  services_.audit(failed_login(user, request, "the credentials were refused"));
  ++attempts_.failed;
  failed_.failed(peer.address, now);
  if (!failed_.may_try(peer.address, now)) {
    log::warning(Category::kConnection, "HTTP: too many failed logins from {}", peer.address);
  }
  return wrong_credentials();
}

Gate::Checked Gate::admit(Caller caller, const Request& request, Clock::time_point now) {
  if (!is_allowed_from(caller.name, request.peer.socket_address(),
                       services_.live_settings().loopback_users)) {
    log::warning(Category::kConnection, "HTTP: user '{}' may only log in from localhost",
                 caller.name);
    return refuse(request, caller.name, now);
  }
  if (!request.login) ++attempts_.succeeded;
  if (caller.may_manage()) return caller;
  if (!request.login)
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

Answer login_refusal(LoginState state) {
  return state == LoginState::kUnknown ? backend_failure() : wrong_credentials();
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
