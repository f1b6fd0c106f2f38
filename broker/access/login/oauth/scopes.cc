#include "broker/access/login/oauth/scopes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/split.hpp>
#include <charconv>

#include "broker/access/login/oauth/token.h"

namespace coney {
namespace {

constexpr std::size_t kLongestName = 255;

// Takes one character, or one %XX, off the text.
char take_character(std::string_view& text) {
  unsigned code = 0;
  const char* const digits = text.data() + 1;
  const bool is_escape = text.size() >= 3 && text.front() == '%' &&
                         std::from_chars(digits, digits + 2, code, 16).ptr == digits + 2;
  const char taken = is_escape ? static_cast<char>(code) : text.front();
  text.remove_prefix(is_escape ? 3 : 1);
  return taken;
}

std::string_view joined(const std::vector<std::string>& pieces, std::string_view vhost,
                        std::string& buffer) {
  if (pieces.size() == 1) return pieces.front();
  buffer = fmt::format("{}", fmt::join(pieces, vhost));
  return buffer;
}

}  // namespace

ScopePattern::ScopePattern(std::string_view pattern, const boost::json::object& claims)
    : literals_{{""}} {
  while (!pattern.empty()) {
    const std::size_t end =
        pattern.front() == '{' ? pattern.substr(0, kLongestName).find('}') : pattern.npos;
    const std::string_view name = end == pattern.npos ? "" : pattern.substr(1, end - 1);
    const auto claim = name.empty() ? std::nullopt : text_field(claims, name);
    if (name == "vhost" || claim) {
      // No name is longer, so the rest of a longer claim cannot change the outcome.
      name == "vhost" ? void(literals_.back().emplace_back())
                      : void(literals_.back().back().append(*claim, 0, kLongestName + 1));
      pattern.remove_prefix(end + 1);
    } else if (pattern.front() == '*') {
      literals_.push_back({""});
      pattern.remove_prefix(1);
    } else {
      literals_.back().back() += take_character(pattern);
    }
  }
}

bool ScopePattern::matches(std::string_view text, std::string_view vhost) const {
  std::string buffer;
  for (const Literal& each : literals_) {
    const std::string_view literal = joined(each, vhost, buffer);
    const bool is_first = &each == &literals_.front();
    if (literal.empty() && !is_first && &each == &literals_.back()) return true;
    const std::size_t at = !is_first                   ? text.find(literal)
                           : text.starts_with(literal) ? 0
                                                       : text.npos;
    if (at == text.npos) return false;
    text.remove_prefix(at + literal.size());
  }
  return text.empty();
}

Scopes::Scopes(const std::vector<std::string>& scopes, const boost::json::object& claims) {
  for (const std::string& scope : scopes) {
    for (const Access access : {Access::kConfigure, Access::kWrite, Access::kRead}) {
      const std::string prefix = fmt::format("{}:", to_string(access));
      if (!scope.starts_with(prefix)) continue;
      std::vector<std::string> parts;
      boost::split(parts, scope.substr(prefix.size()), [](char c) { return c == '/'; });
      if (parts.size() != 2 && parts.size() != 3) continue;
      Permission& permission = permissions_.emplace_back(Permission{scope, access, {}});
      for (const std::string& part : parts) permission.patterns.emplace_back(part, claims);
    }
  }
}

bool Scopes::Permission::grants(const Question& question) const {
  const std::string_view vhost = question.vhost;
  if (question.kind == Question::Kind::kVhost) return patterns[0].matches(vhost, vhost);
  if (access != question.access || !patterns[0].matches(vhost, vhost) ||
      !patterns[1].matches(question.name, vhost))
    return false;
  return question.kind != Question::Kind::kTopic ||
         (patterns.size() == 3 && patterns[2].matches(question.routing_key, vhost));
}

bool Scopes::allows_every_key(const Question& question) const {
  return std::ranges::any_of(permissions_, [&question](const Permission& each) {
    return each.patterns.size() == 3 && each.patterns[2].matches_everything() &&
           each.grants(question);
  });
}

std::optional<bool> Scopes::decide_at_once(const Question& question, std::string* reason) const {
  const auto found = std::ranges::find_if(
      permissions_, [&question](const Permission& each) { return each.grants(question); });
  const bool is_granted = found != permissions_.end();
  if (!reason) return is_granted;
  std::vector<std::string_view> all;
  all.reserve(permissions_.size());
  for (const Permission& each : permissions_) all.push_back(each.scope);
  *reason = is_granted    ? fmt::format("the scope '{}' grants it", found->scope)
            : all.empty() ? "the token has no scope with a permission"
                          : fmt::format("none of these scopes grants it: {}", fmt::join(all, " "));
  if (!is_granted && question.kind == Question::Kind::kTopic)
    *reason += "; a topic exchange needs a scope with three parts, such as write:*/*/*";
  return is_granted;
}

}  // namespace coney
