#pragma once
// A user who has logged in. Only the backend that the chain has chosen decides what the user may
// do: a user of another backend gets nothing from an internal user of the same name. Copies share
// their immutable rights, and any thread may use its own copy.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/access/login/backend/backend.h"
#include "broker/config/login_config.h"

namespace coney {

// A backend that has a say in what a user may do. The fields are those of Principal.
struct Authorizer {
  BackendKind backend = BackendKind::kInternal;
  std::shared_ptr<const Rights> rights{};
  std::string cache_key{};
};

struct Principal {
  std::string name;
  ChainEntry backends{};                   // Those behind the cache.
  std::vector<std::string> given_tags{};   // By backends other than the internal one.
  std::shared_ptr<const Rights> rights{};  // Null if the catalog has the permissions.
  std::optional<std::chrono::system_clock::time_point> expires_at{};
  std::string cache_key{};  // Empty unless the answers about this user are cached.
  // These have to allow an operation, too. If there are any, `rights` is not null.
  std::vector<Authorizer> further{};

  bool is_internal() const { return backends == ChainEntry{}; }
  // The internal user's tags count as they are now.
  std::vector<std::string> tags(const Catalog& catalog) const;
  bool has_tag(const Catalog& catalog, std::string_view tag) const;
  // Returns nullopt if the backend's server has to be asked. `reason` may be null.
  std::optional<bool> decide_at_once(const Catalog& catalog, const Question& question,
                                     std::string* reason = nullptr) const;
};

// What a client is told after "refused for user ...": that the backend has failed, or its reason.
std::string refusal_detail(const Principal& principal, const Verdict& verdict);

}  // namespace coney
