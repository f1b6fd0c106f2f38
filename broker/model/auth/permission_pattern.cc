#include "broker/model/auth/permission_pattern.h"

#include <array>
#include <utility>

namespace coney {

AuthResult<PermissionPattern> PermissionPattern::compile(std::string_view expression) {
  PermissionPattern pattern;
  if (expression.empty()) return pattern;
  if (expression == ".*") {
    pattern.kind_ = Kind::kEverything;
    return pattern;
  }
  auto compiled = Pattern::compile(expression);
  if (!compiled) {
    return AuthError{"invalid regular expression '" + std::string(expression) +
                     "': " + compiled.error().message};
  }
  pattern.kind_ = Kind::kExpression;
  pattern.expression_ = std::move(*compiled);
  return pattern;
}

bool PermissionPattern::matches(std::string_view name) const {
  switch (kind_) {
    case Kind::kEmptyName:
      return name.empty();
    case Kind::kEverything:
      return true;
    case Kind::kExpression:
      break;
  }
  return expression_.matches(name);
}

std::string_view permission_name_of_exchange(std::string_view exchange) {
  return exchange.empty() ? "amq.default" : exchange;
}

std::string expand_topic_pattern(std::string_view expression, const TopicVariables& variables) {
  const std::array<std::pair<std::string_view, std::optional<std::string_view>>, 3> known = {{
      {"{username}", variables.username},
      {"{vhost}", variables.vhost},
      {"{client_id}", variables.client_id},
  }};
  std::string out;
  while (!expression.empty()) {
    std::size_t taken = 1;
    std::string_view rest = expression;
    for (const auto& [name, value] : known) {
      if (!value || !rest.starts_with(name)) continue;
      out += quoted_for_pattern(*value);
      taken = name.size();
    }
    if (taken == 1) out.push_back(expression.front());
    expression.remove_prefix(taken);
  }
  return out;
}

}  // namespace coney
