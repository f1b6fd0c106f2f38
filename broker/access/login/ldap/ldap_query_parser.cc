#include <fmt/format.h>

#include <algorithm>

#include "broker/access/login/ldap/ldap_query.h"
#include "broker/base/pattern/pattern.h"
#include "broker/config/advanced/term_values.h"

namespace coney {
namespace {

using erlang::Term;

class QueryParser {
 public:
  using Kind = LdapQuery::Kind;

  explicit QueryParser(const std::string& group_base) : group_base_(group_base) {}

  const std::optional<std::string>& fault() const { return fault_; }

  LdapQuery condition(const Term& term) {
    const std::string name = name_of(term);
    const std::vector<Term>& all = term.elements;
    if (name == "constant" && all.size() == 2 && is_flag(all[1]))
      return {.constant = all[1].text == "true"};
    if (name == "exists" && all.size() == 2)
      return {.kind = Kind::kExists, .pattern = text(all[1])};
    if (name == "in_group" && all.size() <= 3) return group(Kind::kInGroup, all);
    if (name == "in_group_nested" && all.size() <= 4) return group(Kind::kInGroupNested, all);
    if (name == "not" && all.size() == 2) return {.kind = Kind::kNot, .parts = {condition(all[1])}};
    if (all.size() == 2 && all[1].kind == Term::Kind::kList) {
      if (name == "and" || name == "or")
        return each(name == "and" ? Kind::kAnd : Kind::kOr, all[1]);
      if (name == "for") return each(Kind::kFor, all[1]);
    }
    if (all.size() == 3 && (name == "equals" || name == "match"))
      return comparison(name == "equals" ? Kind::kEquals : Kind::kMatch, all);
    return fail(name.empty() ? "expected a query such as {constant, true}"
                             : fmt::format("the query '{}' is unknown or malformed", name));
  }

 private:
  static std::string name_of(const Term& term) {
    const bool is_named = term.kind == Term::Kind::kTuple && term.elements.size() >= 2 &&
                          term.elements[0].kind == Term::Kind::kAtom;
    return is_named ? term.elements[0].text : "";
  }
  static bool is_flag(const Term& term) {
    return term.kind == Term::Kind::kAtom && (term.text == "true" || term.text == "false");
  }
  static bool is_string(const Term& term) {
    return term.kind == Term::Kind::kString || term.kind == Term::Kind::kBinary;
  }

  LdapQuery fail(std::string message) {
    if (!fault_) fault_ = std::move(message);
    return {.constant = false};
  }

  std::string text(const Term& term) {
    if (!is_string(term)) fail("expected a string in double quotes");
    return term.text;
  }

  LdapQuery group(Kind kind, const std::vector<Term>& all) {
    LdapQuery query{.kind = kind,
                    .pattern = text(all[1]),
                    .attribute = all.size() > 2 ? text(all[2]) : "member",
                    .group_base = group_base_};
    if (kind == Kind::kInGroupNested && group_base_.empty())
      return fail("in_group_nested needs auth_ldap.group_lookup_base or dn_lookup_base");
    if (all.size() < 4 || all[3].text == "subtree") return query;
    constexpr std::array kOneLevel{"singlelevel", "single_level", "onelevel", "one_level"};
    if (std::ranges::count(kOneLevel, all[3].text) == 0)
      return fail("the scope of in_group_nested must be subtree or single_level");
    query.scope = LdapSearch::Scope::kOneLevel;
    return query;
  }

  LdapQuery each(Kind kind, const Term& list) {
    LdapQuery query{.kind = kind};
    for (const Term& part : list.elements)
      query.parts.push_back(kind == Kind::kFor ? choice(part) : condition(part));
    return query;
  }

  LdapQuery choice(const Term& term) {
    if (!advanced::is_tuple(term, 3) || name_of(term).empty() ||
        !advanced::is_text(term.elements[1]))
      return fail("a part of 'for' must be {Variable, Value, Query}");
    LdapQuery query = condition(term.elements[2]);
    query.variable = term.elements[0].text;
    query.value = term.elements[1].text;
    return query;
  }

  LdapQuery comparison(Kind kind, const std::vector<Term>& all) {
    LdapQuery query{.kind = kind, .parts = {operand(all[1]), operand(all[2])}};
    const LdapQuery& expression = query.parts[1];
    if (kind != Kind::kMatch || expression.kind != Kind::kString) return query;
    const auto compiled = Pattern::compile(expression.pattern);
    if (compiled) return query;
    return fail(fmt::format("'{}' is no regular expression: {}", expression.pattern,
                            compiled.error().message));
  }

  LdapQuery operand(const Term& term) {
    if (is_string(term)) return {.kind = Kind::kString, .pattern = term.text};
    const std::string name = name_of(term);
    const std::vector<Term>& all = term.elements;
    if (name == "string" && all.size() == 2)
      return {.kind = Kind::kString, .pattern = text(all[1])};
    if (name == "attribute" && all.size() == 3)
      return {.kind = Kind::kAttribute, .pattern = text(all[1]), .attribute = text(all[2])};
    return fail("expected a string, {string, Pattern} or {attribute, Dn, Name}");
  }

  const std::string& group_base_;
  std::optional<std::string> fault_;
};

}  // namespace

SetupResult<LdapQuery> LdapQuery::parse(const Term& term, const std::string& group_base) {
  QueryParser parser(group_base);
  LdapQuery query = parser.condition(term);
  if (parser.fault()) return SetupError{*parser.fault()};
  return query;
}

}  // namespace coney
