#include "broker/config/password_rules.h"

#include "broker/base/pattern/pattern.h"

namespace coney {

std::optional<std::string> PasswordRules::refusal_of(std::string_view password) const {
  if (check == Check::kLength && password.size() < least_bytes)
    return "minimum required password length is " + std::to_string(least_bytes);
  if (check != Check::kPattern) return std::nullopt;
  const auto compiled = Pattern::compile(pattern);
  if (compiled && compiled->matches(password)) return std::nullopt;
  return "provided password does not match the validator regular expression";
}

}  // namespace coney
