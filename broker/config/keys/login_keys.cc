#include <fmt/format.h>

#include "broker/config/keys/keys.h"
#include "broker/config/keys/repeated_rows.h"

// Many of these keys have two names in them, or inherit from another key. So the rows only collect
// the values, and login_config.cc reads them together.

namespace coney {
namespace {

using namespace setting;

struct Row {
  std::string_view name;
  ValueRules value = {};
  std::string_view fallback = {};
  std::string_view help = {};
  bool secret = false;
  bool coneys_own = false;
};

constexpr ValueRules kFlag{.type = Type::kBoolean};
constexpr ValueRules kMilliseconds{
    .type = Type::kInteger, .minimum = 1, .maximum = kInt32Max, .infinity = true};
constexpr ValueRules kDepth{.type = Type::kInteger, .minimum = 0, .maximum = 255};
constexpr ValueRules choice(std::string_view choices) {
  return {.type = Type::kChoice, .choices = choices};
}
constexpr ValueRules kVerify = choice("verify_none|verify_peer");
constexpr ValueRules kBackend = choice(
    "internal|http|ldap|oauth2|cache|oauth|rabbit_auth_backend_internal|rabbit_auth_backend_http|"
    "rabbit_auth_backend_ldap|rabbit_auth_backend_oauth2|rabbit_auth_backend_cache");

constexpr Row kChain[] = {
    {"$n", kBackend, "internal",
     "A backend that checks logins. The backends are tried in the order of their numbers, and the "
     "first that accepts a login provides its permissions."},
    {"$n.authn", kBackend, "", "The backend of this entry that checks the password."},
    {"$n.authz", kBackend, "", "The backend of this entry that provides the permissions."},
    {"$n.authz.$m", kBackend, "", "One of several backends that must all allow an operation.",
     false, true},
};

constexpr Row kCache[] = {
    {"cached_backend", kBackend, "internal",
     "The backend whose answers the backend `cache` keeps."},
    {"cached_backend.authn", kBackend, "", "The cached backend that checks the password."},
    {"cached_backend.authz", kBackend, "", "The cached backend that provides the permissions."},
    {"cache_ttl",
     {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max},
     "15000",
     "Milliseconds for which an answer is kept."},
    {"cache_refusals", kFlag, "false", "Whether refusals are kept too. Errors are never kept."},
};

constexpr Row kHttp[] = {
    {"http_method", choice("get|post"), "get",
     "Whether the parameters are sent in the query or as a form."},
    {"user_path", {}, "http://localhost:8000/auth/user", "The URL that checks a login."},
    {"vhost_path",
     {},
     "http://localhost:8000/auth/vhost",
     "The URL that checks access to a vhost."},
    {"resource_path",
     {},
     "http://localhost:8000/auth/resource",
     "The URL that checks access to a queue or an exchange."},
    {"topic_path",
     {},
     "http://localhost:8000/auth/topic",
     "The URL that checks a routing key of a topic exchange."},
    {"request_timeout", kMilliseconds, "15000",
     "Milliseconds that a request may take. `infinity` means the default."},
    {"connection_timeout", kMilliseconds, "15000",
     "Milliseconds that connecting may take. `infinity` means the default."},
    {"authorization_failure_disclosure", kFlag, "false",
     "Whether a client is told the reason that follows `deny`."},
    {"ssl_options.password", {}, "", "Password of the private key.", true},
    {"ssl_options.depth", kDepth, "10", "Maximum number of intermediate certificates."},
    {"ssl_options.sni",
     {},
     "",
     "The name that is sent to the server and expected in its certificate; the URL's host when "
     "not set. With `none`, no name is sent or verified."},
};

constexpr Row kWildcards{"hostname_verification", choice("wildcard|none"), "wildcard",
                         "With either value, Coney verifies the server's name and accepts "
                         "certificates with wildcards."};
constexpr Row kAuthorities{"cacertfile",
                           {},
                           "",
                           "PEM file with the CA certificates that verify the server; those of "
                           "the system when not set."};
constexpr Row kVerifies{"verify", kVerify, "verify_peer",
                        "Whether the server's certificate and name are verified."};

constexpr Row kClientTls[] = {
    kAuthorities,
    kVerifies,
    kWildcards,
    {"certfile", {}, "", "PEM file with the certificate that the broker presents."},
    {"keyfile", {}, "", "PEM file with that certificate's private key."},
    {"versions.$n", choice("tlsv1.3|tlsv1.2|tlsv1.1|tlsv1"), "tlsv1.3, tlsv1.2",
     "TLS versions to offer, one per key."},
    {"ciphers.$n",
     {},
     "",
     "Cipher suites to offer, by their OpenSSL names, one per key.",
     false,
     true},
};

constexpr Row kLdap[] = {
    {"servers.$n", {}, "", "Host of an LDAP server. The servers are tried in order."},
    {"port", {.type = Type::kInteger, .minimum = 1, .maximum = 65'535}, "389", "Their port."},
    {"use_ssl", kFlag, "false", "Whether a connection begins with TLS."},
    {"use_starttls", kFlag, "false", "Whether a connection switches to TLS with StartTLS."},
    {"timeout", kMilliseconds, "15000",
     "Milliseconds that one server may take for a login or a check. `infinity` means the default."},
    {"idle_timeout",
     {.type = Type::kInteger, .minimum = 0, .maximum = kInt32Max, .infinity = true},
     "300000",
     "Milliseconds after which an unused connection is closed."},
    {"connection_pool_size",
     {.type = Type::kInteger, .minimum = 1, .maximum = 4'096},
     "64",
     "Maximum number of requests that are under way at once."},
    {"log", choice("false|true|network|network_unsafe"), "false",
     "Whether every decision is logged with its reason. Passwords are never logged."},
    {"user_dn_pattern",
     {},
     "${username}",
     "The user's DN. With `dn_lookup_attribute`, the value that is searched for."},
    {"user_bind_pattern", {}, "", "The name that the user binds with, if it is not the DN."},
    {"dn_lookup_attribute", {}, "", "The attribute by which the user's DN is looked up."},
    {"dn_lookup_base", {}, "", "The DN below which users are looked up."},
    {"dn_lookup_bind", choice("as_user|anon"), "as_user",
     "Who looks the user up. With `as_user`, the look-up follows the user's bind."},
    {"dn_lookup_bind.user_dn", {}, "", "An account that looks the user up before the bind."},
    {"dn_lookup_bind.password", {}, "", "That account's password.", true},
    {"other_bind", choice("as_user|anon"), "as_user", "Who runs the queries."},
    {"other_bind.user_dn", {}, "", "An account that runs the queries."},
    {"other_bind.password", {}, "", "That account's password.", true},
    {"ssl_options.sni",
     {},
     "",
     "The name that is sent to the server and expected in its certificate; its host when not set "
     "or `none`."},
    {"group_lookup_base",
     {},
     "",
     "The DN below which `in_group_nested` searches; `dn_lookup_base` when not set."},
    {"queries.vhost_access", {}, "", "The query for vhosts. Without it, all are allowed."},
    {"queries.resource_access",
     {},
     "",
     "The query for queues and exchanges. Without it, all are allowed."},
    {"queries.topic_access", {}, "", "The query for routing keys. Without it, all are allowed."},
    {"queries.tags", {}, "", "A list of tags, each with the query that grants it."},
};

constexpr Row kClaims[] = {
    {"scope_prefix",
     {.may_be_empty = true},
     "",
     "The prefix of the scopes that count; the resource server's id and a dot when not set."},
    {"additional_scopes_key",
     {},
     "",
     "Claims with further scopes, separated by blanks. A claim may be a path with dots."},
    {"scope_aliases.$alias", {}, "", "The scopes that an alias stands for, separated by blanks."},
    {"scope_aliases.$n.alias", {}, "", "An alias whose name cannot be part of a key."},
    {"scope_aliases.$n.scope", {}, "", "The scopes that this alias stands for."},
    {"preferred_username_claims.$n", {}, "sub, client_id", "The claims that name the user."},
    {"resource_server_type", {}, "", "The type of the `authorization_details` that grant rights."},
    {"verify_aud", kFlag, "true", "Whether `aud` must contain the resource server's id."},
    {"require_exp", kFlag, "true", "Whether a token must have an expiry."},
};

constexpr Row kProvider[] = {
    {"issuer", {}, "", "The provider's https URL, below which its discovery document is found."},
    {"verify_iss", kFlag, "false", "Whether a token's `iss` must equal `issuer`.", false, true},
    {"allow_http", kFlag, "false",
     "Whether the provider's URLs may be http URLs. Such a URL in `advanced.config` sets this key.",
     false, true},
    {"jwks_uri", {}, "", "The https URL of the signing keys, in place of discovery."},
    {"discovery_endpoint_path",
     {},
     ".well-known/openid-configuration",
     "The path of the discovery document below `issuer`."},
    {"discovery_endpoint_params.$param", {}, "", "A query parameter of that request."},
    {"authorization_endpoint", {}, "", "Replaces the discovered URL for the dashboard's login."},
    {"token_endpoint", {}, "", "Replaces the discovered URL from which the dashboard gets tokens."},
    {"end_session_endpoint", {}, "", "Replaces the discovered URL for the dashboard's logout."},
    {"signing_keys.$id", {}, "", "PEM file with the public key or certificate of this key id."},
    {"inline_signing_keys.$id", {}, "", "The key itself, as PEM or as a JSON Web Key.", true, true},
    {"default_key", {}, "default", "The key id of tokens that name none."},
    {"algorithms.$n", {}, "", "A signing algorithm to accept; all that fit the key when not set."},
};

constexpr Row kProviderTls[] = {
    kAuthorities,
    kVerifies,
    kWildcards,
    {"peer_verification", kVerify, "", "The older name of `verify`."},
    {"depth", kDepth, "10", "Maximum number of intermediate certificates."},
};

constexpr Row kOauth[] = {
    {"resource_server_id", {}, "", "The audience of the tokens that are meant for this broker."},
    {"jwks_url", {}, "", "The older name of `auth_oauth2.jwks_uri`."},
    {"default_oauth_provider", {}, "", "The provider of resource servers that name none."},
    {"resource_servers.$name.id",
     {},
     "",
     "A further audience, of at most 256; its name when not set."},
    {"resource_servers.$name.oauth_provider_id", {}, "", "The provider of that audience."},
};

constexpr Row kDashboard[] = {
    {"oauth_enabled", kFlag, "false", "Whether the dashboard logs in at an identity provider."},
    {"oauth_disable_basic_auth", kFlag, "true", "Whether it then hides the form for passwords."},
    {"disable_basic_auth", kFlag, "false", "Whether the HTTP API accepts only tokens."},
    {"oauth_resource_servers.$name.id", {}, "", "The resource server; its name when not set."},
    {"oauth_resource_servers.$name.label", {}, "", "The text of its login button."},
    {"oauth_resource_servers.$name.disabled", kFlag, "false", "Whether it has no login button."},
};

constexpr Row kDashboardClient[] = {
    {"oauth_client_id", {}, "", "The dashboard's client id at the provider."},
    {"oauth_client_secret", {}, "", "Its secret, which never reaches the browser.", true},
    {"oauth_provider_url", {}, "", "The provider's URL for browsers; its `issuer` when not set."},
    {"oauth_metadata_url", {}, "", "The URL of the discovery document for browsers."},
    {"oauth_scopes", {}, "openid profile", "The scopes that the dashboard asks for."},
    {"oauth_authorization_endpoint_params.$param", {}, "", "A parameter of the login request."},
    {"oauth_token_endpoint_params.$param", {}, "", "A parameter of the token request."},
    {"oauth_response_type", choice("code"), "code", "Only the code flow is supported."},
    {"oauth_initiated_logon_type", choice("sp_initiated|idp_initiated"), "sp_initiated",
     "With `idp_initiated`, the dashboard does not offer this login, and the log says so."},
};

void collect(Draft& draft, const Name& /*name*/, const Value& value) {
  draft.login_settings[split_key(draft.key)] = value;
}

class Rows {
 public:
  // With `like`, the help refers to the rows with that prefix.
  void add(const std::string& prefix, std::span<const Row> rows, const std::string& like = "",
           const std::string& whose = "") {
    for (const Row& row : rows) {
      const std::string name(row.name);
      const std::string same = fmt::format("Same as `{}{}`, for {}.", like, name, whose);
      all_.push_back({.key = kept(prefix + name),
                      .section = Section::kLogins,
                      .value = row.value,
                      .fallback = like.empty() ? row.fallback : "",
                      .help = like.empty() ? row.help : kept(same),
                      .secret = row.secret,
                      .coneys_own = row.coneys_own,
                      .set = collect});
    }
  }
  std::span<const ConfigKey> all() const { return all_; }

 private:
  std::vector<ConfigKey> all_;
};

Rows make_rows() {
  const std::string oauth = "auth_oauth2.", provider = oauth + "oauth_providers.$name.";
  Rows rows;
  rows.add("auth_backends.", kChain);
  rows.add("http_dispatch.auth_backends.", kChain, "auth_backends.", "the HTTP API");
  rows.add("auth_cache.", kCache);
  rows.add("auth_http.", kHttp);
  rows.add("auth_http.ssl_options.", kClientTls);
  rows.add("auth_ldap.", kLdap);
  rows.add("auth_ldap.ssl_options.", kClientTls, "auth_http.ssl_options.", "LDAP");
  rows.add(oauth, kOauth);
  rows.add(oauth, kClaims);
  rows.add(oauth, kProvider);
  rows.add(oauth + "https.", kProviderTls);
  rows.add(oauth + "resource_servers.$name.", kClaims, oauth, "this resource server");
  rows.add(provider, kProvider, oauth, "this provider");
  rows.add(provider + "https.", kProviderTls, oauth + "https.", "this provider");
  rows.add("management.", kDashboard);
  rows.add("management.", kDashboardClient);
  rows.add("management.oauth_resource_servers.$name.", kDashboardClient, "management.",
           "this resource server");
  return rows;
}

}  // namespace

std::span<const ConfigKey> login_keys() {
  static const Rows kRows = make_rows();
  return kRows.all();
}

}  // namespace coney
