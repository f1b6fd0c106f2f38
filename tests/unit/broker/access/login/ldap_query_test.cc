#include "broker/access/login/ldap/ldap_query.h"

#include <gtest/gtest.h>

#include "broker/access/login/backend/words.h"

namespace coney {
namespace {

// Has no entry `cn=missing`, fails for `cn=down`, has the letters of
// `values=...` as its values, and finds nothing in any other entry.
class SparseDirectory final : public LdapDirectory {
 public:
  SetupResult<Found> search(const LdapSearch& search) override {
    if (search.base == "cn=down") return SetupError{"down"};
    if (search.base.starts_with("values=")) return Found(words_of(search.base.substr(7)));
    return search.base == "cn=missing" ? Found() : Found(std::in_place);
  }
};

Verdict::Outcome outcome_of(std::string_view text, const std::string& user = "ann") {
  const auto terms = std::get<std::vector<erlang::Term>>(erlang::parse_expressions(text));
  LdapVariables variables = variables_of_user(user);
  variables["user_dn"] = "cn=ann";
  SparseDirectory directory;
  return LdapQuery::parse(terms.front(), "").value().evaluate(variables, directory).outcome;
}

TEST(LdapQuery, ANegationGrantsNothingOnTheGroundOfAFailureOrAMissingGroup) {
  using enum Verdict::Outcome;
  EXPECT_EQ(outcome_of(R"({'not', {in_group, "cn=other"}})"), kAllowed);
  EXPECT_EQ(outcome_of(R"({'not', {in_group, "cn=missing"}})"), kDenied);
  EXPECT_EQ(outcome_of(R"({'not', {for, []}})"), kDenied);
  EXPECT_EQ(outcome_of(R"({'not', {'or', [{in_group, "cn=down"}, {constant, false}]}})"), kFailed);
  EXPECT_EQ(outcome_of(R"({'not', {equals, "a", {attribute, "cn=down", "cn"}}})"), kFailed);
  EXPECT_EQ(outcome_of(R"({'or', [{in_group, "cn=down"}, {constant, true}]})"), kAllowed);
}

TEST(LdapQuery, TwoListsDoNotFitBecauseTheyShareAValue) {
  const auto fits = [](const std::string& how, const char* left, const char* right) {
    return outcome_of("{" + how + R"(, {attribute, "values=)" + left +
                      R"(", "x"}, {attribute, "values=)" + right + R"(", "x"}})") ==
           Verdict::Outcome::kAllowed;
  };
  for (const char* how : {"equals", "match"}) {
    EXPECT_TRUE(fits(how, "a b", "b"));
    EXPECT_TRUE(fits(how, "b", "a b"));
    EXPECT_FALSE(fits(how, "a b", "b c"));
  }
  EXPECT_TRUE(fits("equals", "a b", "a b"));
  EXPECT_FALSE(fits("match", "a b", "a b"));
}

TEST(LdapQuery, AUserNameIsNoRegularExpression) {
  constexpr std::string_view kOwn = R"({match, "ann-queue", "^${username}-"})";
  EXPECT_EQ(outcome_of(kOwn, "ann"), Verdict::Outcome::kAllowed);
  EXPECT_EQ(outcome_of(kOwn, ".*"), Verdict::Outcome::kDenied);
}

TEST(LdapText, EscapesValuesAndDoesNotFillThemAgain) {
  const LdapVariables variables{{"username", " a,b=${user_dn} "}, {"user_dn", "cn=a,dc=b"}};
  EXPECT_EQ(fill_dn("cn=${username},${user_dn}", variables),
            R"(cn=\20a\2Cb\3D${user_dn}\20,cn=a,dc=b)");
  EXPECT_EQ(fill_dn("${username}", variables_of_user("EXAMPLE\\ann")), "EXAMPLE\\ann");
  EXPECT_EQ(equality_filter("uid", "a*)(\\"), R"((uid=a\2A\29\28\5C))");
}

}  // namespace
}  // namespace coney
