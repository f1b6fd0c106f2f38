#pragma once
// The permissions in a token's scopes, as RabbitMQ reads them: `read:VHOST/NAME[/KEY]`, likewise
// `write` and `configure`. Immutable; any thread.

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "broker/access/login/backend/backend.h"

namespace coney {

// A pattern in which `*` stands for any text, `{vhost}` for the vhost and `{CLAIM}` for a claim.
// As in RabbitMQ, it never backtracks: `*a` does not match `aXa`.
class ScopePattern {
 public:
  // What a claim or a vhost fills in is literal text, even if it has a `*`.
  ScopePattern(std::string_view pattern, const boost::json::object& claims);
  bool matches(std::string_view text, std::string_view vhost) const;
  bool matches_everything() const { return literals_ == std::vector<Literal>(2, {""}); }

 private:
  using Literal = std::vector<std::string>;  // The vhost stands between two of these pieces.
  std::vector<Literal> literals_;            // A `*` stands between two literals.
};

class Scopes final : public Rights {
 public:
  // `scopes` are without their prefix. Those that are no permissions are ignored.
  Scopes(const std::vector<std::string>& scopes, const boost::json::object& claims);

  std::optional<bool> decide_at_once(const Question& question, std::string* reason) const override;
  bool allows_every_key(const Question& question) const override;

 private:
  struct Permission {
    std::string scope;
    Access access;
    std::vector<ScopePattern> patterns;  // Vhost, name and maybe routing key.

    bool grants(const Question& question) const;
  };
  std::vector<Permission> permissions_;
};

}  // namespace coney
