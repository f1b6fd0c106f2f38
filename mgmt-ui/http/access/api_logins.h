#pragma once
// Logs the callers of the HTTP API in, through its chain of backends. Every request brings its
// credentials, and a dashboard sends many at once. So requests with the same credentials share one
// login, and what a backend's server has answered holds for five seconds. Used by the management's
// thread.

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/access/login/backend/expiring_map.h"
#include "mgmt-ui/http/access/caller.h"
#include "mgmt-ui/views/directory/directory.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

class ApiLogins {
 public:
  using Clock = std::chrono::steady_clock;
  struct Outcome {
    // Null if the login is refused. Unless a backend has failed, it has an answer for every vhost.
    std::shared_ptr<KnownUser> user;
    bool has_failure = false;  // A backend that might have allowed more has not answered.
  };
  using Then = std::function<void(const Outcome&)>;

  ApiLogins(const Directory& directory, const Services& services)
      : directory_(directory), services_(services) {}

  // Logs in from the request's peer, and with its vhost if tags depend on that. `then` may be
  // called at once. Directories lock an account after a few refusals. So a request that has a login
  // already goes only to the backend that has accepted it, and not if that has just refused the
  // credentials.
  void log_in(Credentials credentials, const Request& request, Then then);
  void forget_answers() { recent_.clear(); }
  // Lets go of the requests that wait.
  void stop() { waiting_.clear(); }

 private:
  struct Attempt {
    std::string digest;  // Of the name and the password. The key begins with it.
    std::string key, user;
    Peer peer;
  };

  std::optional<Outcome> recall(const std::string& key);
  const std::vector<ChainEntry>& chain_for(const Request& request);
  bool spare_backend(const Attempt& attempt, const std::function<void()>& try_again,
                     const Then& then);
  void take(const Attempt& attempt, LoginOutcome outcome, bool has_waited);
  void finish(const Attempt& attempt, const Outcome& outcome, bool has_waited);

  const Directory& directory_;
  const Services& services_;
  ExpiringMap<std::shared_ptr<KnownUser>> recent_{std::chrono::seconds(5), 1000};
  ExpiringMap<bool> is_refused_{std::chrono::seconds(30), 1000};  // By Attempt::digest.
  std::map<BackendKind, std::vector<ChainEntry>> chains_;
  std::map<std::string, std::vector<Then>> waiting_;
};

// Whether a tag of an LDAP user may hold only for the vhost of the request.
bool tags_depend_on_vhost(const LoginConfig& config);

}  // namespace coney::management
