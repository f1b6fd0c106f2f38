#pragma once
// What a login backend provides. Any number of threads may call a backend at once. The functions
// that may wait for a server run on the threads of its BackendRunner, and keep to the backend's
// time limits. The other functions run on a shard, and must not wait.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/access/login/backend/question.h"

namespace coney {

struct Credentials {
  std::string user;
  std::optional<std::string> password;
  // The identity is established already, for example by a certificate or by another backend.
  bool is_vouched_for = false;
  std::optional<std::string> vhost{};  // If it is known before the login.
  // If the backend only provides permissions: the tags that other backends have given the user.
  std::optional<std::vector<std::string>> tags{};
  std::optional<std::string> client_id{};  // If the protocol has one.
};

// What a backend lets one user do.
class Rights {
 public:
  virtual ~Rights() = default;

  // Returns nullopt if the server has to be asked. `reason` may be null.
  virtual std::optional<bool> decide_at_once(const Question& question,
                                             std::string* reason) const = 0;
  // Returns true if the question about a topic is known to be allowed whatever its routing key.
  virtual bool allows_every_key(const Question& /*question*/) const { return false; }
  // May wait. REQUIRES: decide_at_once() has returned nullopt.
  virtual Verdict ask_server(const Question& /*question*/) const {
    return Verdict::failed("the backend has no server");
  }
};

struct LoginAnswer {
  Verdict verdict;
  // The remaining fields are set if the login is allowed.
  std::string user{};
  std::vector<std::string> tags{};
  std::shared_ptr<const Rights> rights{};
  std::optional<std::chrono::system_clock::time_point> expires_at{};
};

class Backend {
 public:
  using Clock = std::chrono::steady_clock;

  virtual ~Backend() = default;

  // Returns nullopt if the server has to be asked.
  virtual std::optional<LoginAnswer> log_in_at_once(const Credentials& credentials) = 0;
  // May wait. The login has been waiting for a thread since `asked`.
  virtual LoginAnswer log_in(const Credentials& credentials, Clock::time_point asked) = 0;

  // Is called a few times a second, and must not wait. Returns whether refresh() is due.
  virtual bool tick(Clock::time_point /*now*/) { return false; }
  // May wait. Renews what the backend keeps from its server.
  virtual Verdict refresh() { return Verdict::allowed(""); }
};

}  // namespace coney
