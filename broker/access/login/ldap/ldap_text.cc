#include "broker/access/login/ldap/ldap_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/pattern/pattern.h"

namespace coney {
namespace {

template <typename Escape>
std::string fill(std::string_view pattern, const LdapVariables& variables, const Escape& escape) {
  std::string text;
  for (std::size_t start = 0; (start = pattern.find("${")) != pattern.npos;) {
    const std::size_t end = pattern.find('}', start);
    if (end == pattern.npos) break;
    const auto found = variables.find(pattern.substr(start + 2, end - start - 2));
    text += pattern.substr(0, found == variables.end() ? end + 1 : start);
    if (found != variables.end()) text += escape(found->first, found->second);
    pattern.remove_prefix(end + 1);
  }
  return text.append(pattern);
}

template <typename IsSpecial>
std::string with_hex_escapes(std::string_view value, const IsSpecial& is_special) {
  std::string text;
  for (std::size_t at = 0; at != value.size(); ++at) {
    const auto byte = static_cast<unsigned char>(value[at]);
    text +=
        byte < ' ' || is_special(at) ? fmt::format("\\{:02X}", byte) : std::string(1, value[at]);
  }
  return text;
}

std::string escape_for_dn(std::string_view value) {
  return with_hex_escapes(value, [value](std::size_t at) {
    const char c = value[at];
    return std::string_view("\"+,;<=>\\").find(c) != value.npos || (c == '#' && at == 0) ||
           (c == ' ' && (at == 0 || at + 1 == value.size()));
  });
}

}  // namespace

LdapVariables variables_of_user(const std::string& name) {
  LdapVariables variables{{"username", name}};
  if (std::ranges::count(name, '\\') == 1) {
    variables["ad_domain"] = name.substr(0, name.find('\\'));
    variables["ad_user"] = name.substr(name.find('\\') + 1);
  }
  return variables;
}

std::string fill_text(std::string_view pattern, const LdapVariables& variables) {
  return fill(pattern, variables,
              [](const std::string&, const std::string& value) { return value; });
}

std::string fill_dn(std::string_view pattern, const LdapVariables& variables) {
  if (pattern.find('=') == pattern.npos) return fill_text(pattern, variables);
  return fill(pattern, variables, [](const std::string& name, const std::string& value) {
    return name == "user_dn" ? value : escape_for_dn(value);
  });
}

std::string fill_regular_expression(std::string_view pattern, const LdapVariables& variables) {
  return fill(pattern, variables, [](const std::string&, const std::string& value) {
    return quoted_for_pattern(value);
  });
}

std::string equality_filter(std::string_view attribute, std::string_view value) {
  const auto is_special = [value](std::size_t at) {
    return std::string_view("*()\\").find(value[at]) != value.npos;
  };
  return fmt::format("({}={})", attribute, with_hex_escapes(value, is_special));
}

}  // namespace coney
