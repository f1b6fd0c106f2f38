#pragma once
// RabbitMQ's language for LDAP permissions: parses its Erlang terms, and evaluates them against a
// directory. Pure, apart from what the directory does.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/access/login/backend/question.h"
#include "broker/access/login/ldap/ldap_text.h"
#include "broker/base/erlang/term.h"
#include "broker/base/transport/setup_error.h"

namespace coney {

struct LdapSearch {
  enum class Scope : std::uint8_t { kEntry, kOneLevel, kSubtree };
  std::string base;
  Scope scope = Scope::kEntry;
  std::string filter = "(objectClass=*)";
  std::string attribute{};  // Empty: the entries' DNs are wanted, and otherwise these values.
};

class LdapDirectory {
 public:
  using Found = std::optional<std::vector<std::string>>;  // Unset: the base does not exist.
  virtual ~LdapDirectory() = default;
  virtual SetupResult<Found> search(const LdapSearch& search) = 0;
};

struct LdapQuery {
  enum class Kind : std::uint8_t {
    kConstant,
    kExists,
    kInGroup,
    kInGroupNested,
    kFor,
    kNot,
    kAnd,
    kOr,
    kEquals,
    kMatch,
    kString,
    kAttribute,
  };

  Kind kind = Kind::kConstant;
  bool constant = true;
  std::string pattern{};    // A DN or a string.
  std::string attribute{};  // That is read, or that lists a group's members.
  LdapSearch::Scope scope = LdapSearch::Scope::kSubtree;
  std::vector<LdapQuery> parts{};
  // Of a part of kFor: it is chosen if this variable has this value.
  std::string variable{}, value{};

  // `group_base`: where in_group_nested searches. The error says what was not understood.
  static SetupResult<LdapQuery> parse(const erlang::Term& term, const std::string& group_base);

  // A query about an entry that does not exist denies, and so does its negation.
  Verdict evaluate(const LdapVariables& variables, LdapDirectory& directory) const;

  std::string group_base{};  // Of kInGroupNested.
};

}  // namespace coney
