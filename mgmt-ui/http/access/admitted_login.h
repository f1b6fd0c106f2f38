#pragma once
// What the gate needs to check a login again, for a request or a job that lasts. Used by the
// management's thread.

#include <optional>
#include <string>
#include <vector>

#include "broker/config/login_config.h"

namespace coney::management {

struct AdmittedLogin {
  // Another node has the credentials, so this node watches the internal user and the session.
  struct Relayed {
    std::string user, password_hash;
    std::vector<std::string> given_tags;  // By backends other than the internal one.
    std::string session;                  // Its digest; empty if there is no session.
  };

  BackendKind backend = BackendKind::kInternal;  // It has accepted the credentials.
  bool has_ended = false;  // The credentials were refused, and are not tried again.
  std::optional<Relayed> relayed{};
};

}  // namespace coney::management
