#pragma once
#include <string_view>

#include "broker/access/login/http/http_backend.h"
#include "broker/access/login/ldap/ldap_query.h"
#include "broker/access/login/oauth/claims.h"
#include "broker/access/login/oauth/provider.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

inline void token_claims(const boost::json::object& claims) {
  const ResourceServerConfig server{.id = "r",
                                    .additional_scopes_key = "roles a.b.c",
                                    .type = "t",
                                    .scope_aliases = {{"all", "r.read:*/*"}},
                                    .requires_expiry = false};
  resource_server_of(claims, {.resource_servers = {server}});
  const LoginAnswer answer = read_claims(claims, server, {}, {});
  if (!answer.verdict.is_allowed()) return;
  std::string reason;
  const Question question{Question::Kind::kTopic, "/", Access::kRead, "name", "a.key"};
  amqp::fuzz::check(answer.rights->decide_at_once(question, &reason).has_value(),
                    "scopes decide at once");
}

inline void ldap_query(const erlang::Term& term) {
  class DownDirectory final : public LdapDirectory {
    SetupResult<Found> search(const LdapSearch& /*search*/) override { return SetupError{"down"}; }
  } directory;
  const auto query = LdapQuery::parse(term, "ou=groups");
  if (query)
    query->evaluate({{"user_dn", "cn=a"}, {"name", "n"}, {"resource", "queue"}}, directory);
}

inline void ldap_name(std::string_view input) {
  const auto has_any = [](const std::string& text, std::string_view special) {
    return text.find_first_of(special) != text.npos || text.find('\0') != text.npos;
  };
  const std::string dn = fill_dn("cn=${username}", variables_of_user(std::string(input)));
  amqp::fuzz::check(!has_any(dn.substr(3), ",+=\";<>"), "a name stays one value of a DN");
  const std::string filter = equality_filter("uid", input);
  amqp::fuzz::check(!has_any(filter.substr(1, filter.size() - 2), "()*"),
                    "a name stays one value of a filter");
}

// Every reader of the login backends gets the same text.
inline void login(std::string_view input) {
  using amqp::fuzz::check;
  if (const auto token = Token::parse(input)) token_claims(token->claims);
  if (const auto claims = parse_json_object(input)) token_claims(*claims);
  for (const auto& [id, key] : Provider::read_key_set(input).value_or(Provider::Keys())) {
    for (const char* algorithm : {"none", "HS256"})
      check(!key.fits(algorithm), "a published key verifies only signatures of a private key");
    for (const char* algorithm : {"RS256", "PS256", "ES256", "EdDSA"})
      key.verifies({algorithm, id, "text", std::string(64, 's'), {}});
  }
  const auto terms = erlang::parse_expressions(input);
  if (const auto* all = std::get_if<std::vector<erlang::Term>>(&terms)) ldap_query(all->front());
  ldap_name(input);
  check(!read_http_answer(input).verdict.is_allowed() || input.find_first_of("aA") != input.npos,
        "only the word allow allows");
  for (const auto& url :
       {HttpUrl::parse(input), HttpUrl::parse("http://a/b")->redirected_to(input)})
    check(!url || url->target.find_first_of(" \r\n") == input.npos,
          "a URL cannot add to a request");
  const Question question{.vhost = input, .name = input.substr(input.size() / 2), .client = input};
  check(Question::from_key(question.key()).key() == question.key(), "a key is its question");
}

}  // namespace coney::fuzz
