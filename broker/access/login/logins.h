#pragma once
// The node's login backends, and the chains in which they are tried. Any thread may call it. A
// caller is never made to wait: it suspends its client, and goes on later on its own thread.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/access/login/backend_health.h"
#include "broker/access/login/principal.h"
#include "broker/base/transport/setup_error.h"

namespace coney {

class BackendRunner;
class OauthBackend;

// Suspend keeps a function on the client's thread, and returns the way to have it run there, unless
// the client has gone by then. Any thread may call Wake, once. It owns nothing of the client.
using Wake = std::function<void()>;
using Suspend = std::function<Wake(std::function<void()> go_on)>;

struct LoginOutcome {
  struct Step {
    enum class Role : std::uint8_t { kBoth, kAuthentication, kAuthorization };
    BackendKind backend = BackendKind::kInternal;
    Role role = Role::kBoth;
    Verdict verdict;
  };

  std::optional<Principal> principal;  // Unset if the login is refused.
  std::vector<Step> steps;

  // For the log: why each backend has refused the login.
  std::string refusal() const;
  bool has_failure() const;
};

class Logins {
 public:
  struct Request {
    const std::vector<ChainEntry>& chain;  // It outlives the login, as does the catalog.
    Credentials credentials;
    const Catalog& catalog;
    Suspend suspend;
  };
  using Then = std::function<void(LoginOutcome)>;

  // Reads key and certificate files, and checks URLs and queries. It contacts no server.
  static SetupResult<std::unique_ptr<Logins>> open(const LoginConfig& config);
  // Only the internal backend.
  Logins();
  // No client is woken afterwards.
  ~Logins();

  // Returns the outcome, or nullopt if a server has to be asked: `then` gets the outcome later.
  std::optional<LoginOutcome> log_in(Request request, Then then);
  // REQUIRES: the principal cannot decide at once. `then` is called on any thread, maybe at once.
  void ask(const Principal& principal, const std::string& question_key,
           const std::function<void(Verdict)>& then);

  // Call this a few times a second.
  void tick();
  void clear_cache();
  std::vector<BackendHealth> health() const;
  // Null unless the backend is in use.
  const std::shared_ptr<OauthBackend>& oauth() const { return oauth_; }
  BackendRunner& runner(BackendKind kind) const { return *runners_.at(kind); }

 private:
  class Attempt;

  ChainEntry cached_;
  std::map<BackendKind, std::unique_ptr<BackendRunner>> runners_;
  std::shared_ptr<OauthBackend> oauth_;
};

}  // namespace coney
