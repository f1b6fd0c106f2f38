#pragma once
// Fills `${variables}` into the patterns of the LDAP configuration, so that a user's text can
// never change the structure around it. Pure.

#include <map>
#include <string>
#include <string_view>

namespace coney {

using LdapVariables = std::map<std::string, std::string, std::less<>>;

// `username`, and for a name of the form DOMAIN\name also `ad_domain` and `ad_user`.
LdapVariables variables_of_user(const std::string& name);

// A variable that is not set stays in the text.
std::string fill_text(std::string_view pattern, const LdapVariables& variables);
// Escapes by RFC 4514, except `${user_dn}`. A pattern without `=` is a whole name, such as
// `${username}@example.com`, and nothing is escaped in it.
std::string fill_dn(std::string_view pattern, const LdapVariables& variables);
// The values match only themselves.
std::string fill_regular_expression(std::string_view pattern, const LdapVariables& variables);

// `(attribute=value)`, escaped by RFC 4515.
std::string equality_filter(std::string_view attribute, std::string_view value);

}  // namespace coney
