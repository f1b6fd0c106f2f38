#pragma once
// Who may come in: basic credentials, a bearer token or the cookie of a login, checked by the login
// backends as over AMQP (also for users who may come from the own machine only). Addresses that
// fail too often wait. Used by the management's thread.

#include <chrono>
#include <string>
#include <variant>

#include "mgmt-ui/base/http/answer.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/http/access/admitted_login.h"
#include "mgmt-ui/http/access/api_logins.h"
#include "mgmt-ui/http/access/caller.h"
#include "mgmt-ui/http/access/failed_logins.h"
#include "mgmt-ui/http/access/login_sessions.h"
#include "mgmt-ui/views/directory/directory.h"

namespace coney {
struct Config;
}

namespace coney::management {

inline constexpr std::string_view kSessionCookie = "coney_session";

class Gate {
 public:
  using Clock = std::chrono::steady_clock;
  Gate(const Directory& directory, const Services& services)
      : directory_(directory), services_(services), logins_(directory, services) {}

  // The caller, who has some tag of the management; or why not, as RabbitMQ says it. `then` is
  // called at once, unless a backend's server has to be asked. A request that has a login already
  // is no new attempt: it is neither counted nor held up by the failures of its address.
  using Checked = std::variant<Caller, Answer>;
  using Then = std::function<void(Checked)>;
  void check(const Request& request, Clock::time_point now, const Then& then);
  // The same for a name and a password. With a token as the password, the name may be empty.
  void check(Credentials credentials, const Request& request, Clock::time_point now,
             const Then& then);
  // The first names the request's session in a request for another node, and the second makes that
  // node's login. It returns null unless the user is in the catalog.
  static void pass_session_on(const Request& request, Request& relayed);
  std::shared_ptr<AdmittedLogin> relayed_login(const NodeRequest& asked) const;
  void forget_answers() { logins_.forget_answers(); }
  void stop() { logins_.stop(); }

  // The value of Set-Cookie. REQUIRES: the caller has just come through check() with `credentials`.
  std::string open_session(const Caller& caller, const Credentials& credentials, bool secure,
                           Clock::time_point now);
  // The same, for a browser to forget.
  std::string close_session(const Request& request);
  LoginSessions& sessions() { return sessions_; }

  // Over HTTP, since the start or the last reset.
  struct Attempts {
    std::uint64_t succeeded = 0;
    std::uint64_t failed = 0;
  };
  const Attempts& attempts() const { return attempts_; }
  void reset_attempts() { attempts_ = {}; }

 private:
  void check_basic(const Request& request, std::string_view credentials, Clock::time_point now,
                   const Then& then);
  void check_session(const Request& request, Clock::time_point now, const Then& then);
  Checked check_relayed(const Request& request, Clock::time_point now) const;
  Checked admit(const ApiLogins::Outcome& outcome, const Request& request, Clock::time_point now);
  Checked admit(Caller caller, const Request& request, Clock::time_point now);
  Answer refuse(const Request& request, const std::string& user, Clock::time_point now);

  const Directory& directory_;
  const Services& services_;
  ApiLogins logins_;
  FailedLogins failed_;
  LoginSessions sessions_;
  Attempts attempts_;
};

// The answer to a request whose login is no longer valid.
Answer login_refusal(LoginState state);

// Whose pages may use the API with a browser (management.cors.allow_origins). One that is named may
// do so as the user who is logged in; where `*` stands for it, pages bring their own credentials.
enum class OriginAccess : std::uint8_t { kNone, kWithoutCredentials, kWithCredentials };
OriginAccess origin_access(const Request& request, const Config& config);

// Does the request come from a page of another site that may not send it? Browsers send such
// requests with the user's credentials, whoever wrote the page, and do not ask before simple ones.
bool is_cross_site(const Request& request, const Config& config);

}  // namespace coney::management
