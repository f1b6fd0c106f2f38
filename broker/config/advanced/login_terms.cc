#include "broker/config/advanced/login_terms.h"

#include <boost/json.hpp>

#include "broker/config/advanced/term_values.h"
#include "broker/config/config_key.h"

namespace coney::advanced {
namespace {

bool is_named_value(const Term& term) {
  return is_tuple(term, 2) && is_text(term.elements[0]);
}

// Returns the term's text, or those of its elements with blanks in between.
std::optional<std::string> words_of(const Term& term) {
  if (is_text(term)) return term.text;
  if (!is_list(term) || !std::ranges::all_of(term.elements, is_text)) return std::nullopt;
  std::string words;
  for (const Term& each : term.elements) words.append(words.empty() ? "" : " ").append(each.text);
  return words;
}

// A key is {pem, Text}, {json, Text} or {map, JsonWebKey}.
std::optional<std::string> inline_key_of(const Term& key) {
  if (!is_property(key)) return std::nullopt;
  const Term& content = key.elements[1];
  if (is_text(content)) return content.text;
  if (!is_list(content)) return std::nullopt;
  boost::json::object fields;
  for (const Term& field : content.elements) {
    if (is_named_value(field) && is_text(field.elements[1]))
      fields[field.elements[0].text] = field.elements[1].text;
  }
  return boost::json::serialize(fields);
}

std::optional<KeysAndValues> signing_keys_of(const std::string& provider, const Term& keys) {
  KeysAndValues settings;
  for (const Term& pair : keys.elements) {
    if (!is_named_value(pair)) return std::nullopt;
    const std::string id = escape_segment(pair.elements[0].text);
    const Term& key = pair.elements[1];
    const auto text = inline_key_of(key);
    if (!text) return std::nullopt;
    const bool is_file = key.elements[0].text == "pem_file";
    settings.emplace_back(
        fmt::format("{}{}signing_keys.{}", provider, is_file ? "" : "inline_", id), *text);
  }
  return settings;
}

std::optional<KeysAndValues> named_words_of(const std::string& key, const Term& map) {
  KeysAndValues settings;
  for (const Term& pair : map.elements) {
    const auto words = is_named_value(pair) ? words_of(pair.elements[1]) : std::nullopt;
    if (!words) return std::nullopt;
    settings.emplace_back(key + "." + escape_segment(pair.elements[0].text), *words);
  }
  return settings;
}

}  // namespace

std::optional<KeysAndValues> login_settings_of(const std::string& key, const Term& term) {
  constexpr std::string_view kKeys = "signing_keys";
  const bool is_pair = is_named_value(term) && is_text(term.elements[1]);
  if (is_pair && (key == "auth_ldap.dn_lookup_bind" || key == "auth_ldap.other_bind")) {
    return {
        {{key + ".user_dn", term.elements[0].text}, {key + ".password", term.elements[1].text}}};
  }
  if (is_pair && key == "auth_cache.cached_backend") {
    return {{{key + ".authn", term.elements[0].text}, {key + ".authz", term.elements[1].text}}};
  }
  if (!is_list(term) || !(key.starts_with("auth_oauth2.") || key.starts_with("management.oauth_")))
    return std::nullopt;
  if (const auto paths = words_of(term); paths && key.ends_with(".additional_scopes_key"))
    return paths->empty() ? KeysAndValues() : KeysAndValues{{key, *paths}};
  if (key.ends_with(kKeys)) return signing_keys_of(key.substr(0, key.size() - kKeys.size()), term);
  if (key.ends_with(".scope_aliases") || key.ends_with("_params")) return named_words_of(key, term);
  return std::nullopt;
}

}  // namespace coney::advanced
