#include "broker/access/login/ldap/ldap_query.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <deque>
#include <set>

#include "broker/base/pattern/pattern.h"

namespace coney {
namespace {

class QueryEvaluation {
 public:
  // kUndefined denies, but unlike kFalse it cannot be negated.
  enum class Truth : std::uint8_t { kTrue, kFalse, kUndefined, kFailed };
  struct Result {
    Truth truth = Truth::kFalse;
    std::string reason;
  };

  QueryEvaluation(const LdapVariables& variables, LdapDirectory& directory)
      : variables_(variables), directory_(directory) {}

  Result of(const LdapQuery& query) {
    switch (query.kind) {
      case Kind::kExists:
        return exists(query);
      case Kind::kInGroup:
        return in_group(query);
      case Kind::kInGroupNested:
        return in_nested_group(query);
      case Kind::kFor:
        return choose(query);
      case Kind::kNot:
        return negated(of(query.parts[0]));
      case Kind::kAnd:
        return all_of(query);
      case Kind::kOr:
        return any_of(query);
      case Kind::kEquals:
      case Kind::kMatch:
        return compare(query);
      default:
        return {truth_of(query.constant),
                fmt::format("the query is constantly {}", query.constant)};
    }
  }

 private:
  using Kind = LdapQuery::Kind;
  using Texts = std::vector<std::string>;

  static Truth truth_of(bool is_true) { return is_true ? Truth::kTrue : Truth::kFalse; }
  static Result negated(Result result) {
    if (result.truth == Truth::kTrue || result.truth == Truth::kFalse)
      result.truth = truth_of(result.truth == Truth::kFalse);
    return result;
  }
  const std::string& user_dn() const { return variables_.at("user_dn"); }

  // Returns what has kept the search from having a result, if anything has.
  std::optional<Result> search(const LdapSearch& wanted, Texts& into) {
    auto found = directory_.search(wanted);
    if (!found) return Result{Truth::kFailed, found.error().reason};
    if (!*found) return Result{Truth::kUndefined, fmt::format("'{}' does not exist", wanted.base)};
    into = std::move(**found);
    return std::nullopt;
  }

  Result exists(const LdapQuery& query) {
    const std::string dn = fill_dn(query.pattern, variables_);
    Texts found;
    if (auto missing = search({dn}, found)) return *missing;
    return {truth_of(!found.empty()),
            fmt::format("'{}' {}", dn, found.empty() ? "cannot be read" : "exists")};
  }

  Result membership(bool is_member, const std::string& group) const {
    return {truth_of(is_member),
            fmt::format("'{}' is {}in the group '{}'", user_dn(), is_member ? "" : "not ", group)};
  }

  Result in_group(const LdapQuery& query) {
    const std::string group = fill_dn(query.pattern, variables_);
    Texts found;
    const LdapSearch wanted{.base = group, .filter = equality_filter(query.attribute, user_dn())};
    if (auto missing = search(wanted, found)) return *missing;
    return membership(!found.empty(), group);
  }

  // Goes from the user to the groups that list it, and on to their groups. Each is visited once.
  Result in_nested_group(const LdapQuery& query) {
    const std::string group = fill_dn(query.pattern, variables_);
    const std::string target = boost::to_lower_copy(group);
    std::set<std::string> seen;
    for (std::deque<std::string> members{user_dn()}; !members.empty(); members.pop_front()) {
      Texts groups;
      const LdapSearch wanted{query.group_base, query.scope,
                              equality_filter(query.attribute, members.front())};
      if (auto missing = search(wanted, groups)) return *missing;
      for (std::string& each : groups) {
        if (seen.insert(boost::to_lower_copy(each)).second) members.push_back(std::move(each));
      }
      if (seen.contains(target)) break;
    }
    return membership(seen.contains(target), group);
  }

  Result choose(const LdapQuery& query) {
    for (const LdapQuery& part : query.parts) {
      const auto variable = variables_.find(part.variable);
      if (variable == variables_.end())
        return {Truth::kUndefined, fmt::format("'for' has no variable '{}' here", part.variable)};
      if (variable->second != part.value) continue;
      Result result = of(part);
      if (result.truth != Truth::kFailed)
        result.reason = fmt::format("for {} {}: {}", part.variable, part.value, result.reason);
      return result;
    }
    return {Truth::kUndefined, "no part of 'for' applies"};
  }

  Result all_of(const LdapQuery& query) {
    Texts reasons;
    for (const LdapQuery& part : query.parts) {
      Result result = of(part);
      if (result.truth != Truth::kTrue) return result;
      reasons.push_back(std::move(result.reason));
    }
    return {Truth::kTrue, fmt::format("{}", fmt::join(reasons, ", and "))};
  }

  Result any_of(const LdapQuery& query) {
    Texts reasons;
    Truth worst = Truth::kFalse;
    for (const LdapQuery& part : query.parts) {
      Result result = of(part);
      if (result.truth == Truth::kTrue) return result;
      worst = std::max(worst, result.truth);
      reasons.push_back(std::move(result.reason));
    }
    return {worst, fmt::format("{}", fmt::join(reasons, ", and "))};
  }

  std::optional<Result> values_of(const LdapQuery& operand, bool is_expression, Texts& into) {
    if (operand.kind == Kind::kString) {
      into = {(is_expression ? fill_regular_expression : fill_text)(operand.pattern, variables_)};
      return std::nullopt;
    }
    auto missing = search(
        {.base = fill_dn(operand.pattern, variables_), .attribute = operand.attribute}, into);
    if (missing && missing->truth == Truth::kUndefined) missing->truth = Truth::kFalse;
    return missing;
  }

  // If one side has several values, one that fits is enough. As in RabbitMQ, two such lists never
  // match, and are equal only as a whole.
  static bool values_fit(const Texts& left, const Texts& right, bool is_match) {
    if (left.size() > 1 && right.size() > 1) return !is_match && left == right;
    return std::ranges::any_of(right, [&](const std::string& other) {
      if (!is_match) return std::ranges::count(left, other) != 0;
      const auto pattern = Pattern::compile(other);
      return pattern &&
             std::ranges::any_of(left, [&](const auto& text) { return pattern->matches(text); });
    });
  }

  Result compare(const LdapQuery& query) {
    const bool is_match = query.kind == Kind::kMatch;
    Texts left, right;
    if (auto missing = values_of(query.parts[0], false, left)) return *missing;
    if (auto missing = values_of(query.parts[1], is_match, right)) return *missing;
    const bool fits = values_fit(left, right, is_match);
    // The values of attributes may be secrets, and reasons are logged.
    const auto shown = [](const LdapQuery& operand, const Texts& values) {
      return operand.kind == Kind::kString ? fmt::format("'{}'", values.front())
                                           : "the attribute " + operand.attribute;
    };
    return {truth_of(fits),
            fmt::format("{} {} {} {}", shown(query.parts[0], left), fits ? "does" : "does not",
                        is_match ? "match" : "equal", shown(query.parts[1], right))};
  }

  const LdapVariables& variables_;
  LdapDirectory& directory_;
};

}  // namespace

Verdict LdapQuery::evaluate(const LdapVariables& variables, LdapDirectory& directory) const {
  using enum QueryEvaluation::Truth;
  auto [truth, reason] = QueryEvaluation(variables, directory).of(*this);
  if (truth == kTrue) return Verdict::allowed(std::move(reason));
  return truth == kFailed ? Verdict::failed(std::move(reason)) : Verdict::denied(std::move(reason));
}

}  // namespace coney
