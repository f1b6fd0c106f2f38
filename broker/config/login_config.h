#pragma once
// Which backends decide on logins and permissions, and how they are reached. Plain values; see
// config.h. keys/login_keys.cc has the keys and their help.

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/erlang/term.h"
#include "broker/config/tls_config.h"

namespace coney {

enum class BackendKind : std::uint8_t { kInternal, kHttp, kLdap, kOauth2, kCache };
inline constexpr std::array<std::string_view, 5> kBackendNames = {"internal", "http", "ldap",
                                                                  "oauth2", "cache"};

inline std::string_view to_string(BackendKind kind) {
  return kBackendNames.at(static_cast<std::size_t>(kind));
}

// One backend checks the password, and one provides the permissions.
struct ChainEntry {
  BackendKind authn = BackendKind::kInternal;
  BackendKind authz = BackendKind::kInternal;
  std::vector<BackendKind> further_authz{};  // These have to allow an operation, too.

  bool names(BackendKind kind) const;

  bool operator==(const ChainEntry&) const = default;
};

// TLS towards a backend's server.
struct BackendTls {
  TlsConfig files{.verify = TlsConfig::Verify::kPeer};
  // The name that is sent and verified. If it is unset, that is the host; if it is empty, none.
  std::optional<std::string> server_name;

  bool operator==(const BackendTls&) const = default;
};

struct HttpBackendConfig {
  bool posts = false;
  std::string user_path = "http://localhost:8000/auth/user";
  std::string vhost_path = "http://localhost:8000/auth/vhost";
  std::string resource_path = "http://localhost:8000/auth/resource";
  std::string topic_path = "http://localhost:8000/auth/topic";
  std::chrono::milliseconds request_timeout{15'000};
  std::chrono::milliseconds connection_timeout{15'000};
  bool discloses_reasons = false;
  BackendTls tls;

  bool operator==(const HttpBackendConfig&) const = default;
};

struct CacheConfig {
  ChainEntry cached;
  std::chrono::milliseconds ttl{15'000};
  bool keeps_refusals = false;

  bool operator==(const CacheConfig&) const = default;
};

struct LdapConfig {
  struct Bind {
    enum class As : std::uint8_t { kUser, kAnonymous, kAccount };
    As as = As::kUser;
    std::string dn, password;  // Of the account.

    bool operator==(const Bind&) const = default;
  };

  std::vector<std::string> servers;
  std::uint16_t port = 389;
  unsigned pool_size = 64;
  std::chrono::milliseconds timeout{15'000};
  std::optional<std::chrono::milliseconds> idle_timeout{300'000};  // Unset: no limit.
  bool logs = false;
  std::string user_bind_pattern;  // Empty: user_dn_pattern.
  std::string user_dn_pattern = "${username}";
  std::string dn_lookup_attribute, dn_lookup_base, group_lookup_base;
  Bind dn_lookup_bind, other_bind;
  bool uses_ssl = false, uses_starttls = false;
  BackendTls tls;
  // By the last segment of their keys: vhost_access, resource_access, topic_access and tags.
  std::map<std::string, erlang::Term> queries;

  bool operator==(const LdapConfig&) const = default;
};

// An identity provider, which signs tokens.
struct OauthProviderConfig {
  std::string issuer, jwks_uri;
  std::string authorization_endpoint, token_endpoint, end_session_endpoint;
  std::string discovery_path = ".well-known/openid-configuration";
  std::map<std::string, std::string> discovery_parameters;
  std::map<std::string, std::string> key_files;    // By key id.
  std::map<std::string, std::string> inline_keys;  // By key id; PEM or a JSON Web Key.
  std::string default_key = "default";
  std::vector<std::string> algorithms;  // Empty: every algorithm that fits the key.
  bool verifies_issuer = false;
  bool allows_http = false;
  BackendTls tls;

  bool operator==(const OauthProviderConfig&) const = default;
};

// An audience of tokens, and how the claims of its tokens are read.
struct ResourceServerConfig {
  std::string id;
  std::string provider;                     // Empty: the keys directly below `auth_oauth2`.
  std::optional<std::string> scope_prefix;  // Unset: the id and a dot.
  std::string additional_scopes_key;
  std::string type;  // Of the authorization_details that count. If it is empty, none counts.
  std::map<std::string, std::string> scope_aliases;
  std::vector<std::string> username_claims = {"sub", "client_id"};
  bool verifies_audience = true;
  bool requires_expiry = true;

  bool operator==(const ResourceServerConfig&) const = default;
};

struct OauthConfig {
  // The first is that of the keys directly below `auth_oauth2`, and its id may be empty.
  std::vector<ResourceServerConfig> resource_servers = {{}};
  std::map<std::string, OauthProviderConfig> providers = {{"", {}}};

  bool operator==(const OauthConfig&) const = default;
};

// A button of the dashboard that logs in at an identity provider.
struct DashboardLoginConfig {
  std::string resource_server, label;
  std::string client_id, client_secret;
  std::string provider_url, metadata_url;  // Empty: those of the resource server's provider.
  std::string scopes = "openid profile";
  std::map<std::string, std::string> authorization_parameters, token_parameters;

  bool operator==(const DashboardLoginConfig&) const = default;
};

struct LoginConfig {
  std::vector<ChainEntry> chain = {{}};
  std::vector<ChainEntry> api_chain = {{}};  // Of the HTTP API.
  HttpBackendConfig http;
  CacheConfig cache;
  LdapConfig ldap;
  OauthConfig oauth;
  std::vector<DashboardLoginConfig> dashboard_logins;
  bool hides_password_form = true;  // Only if there are dashboard_logins.
  bool api_refuses_passwords = false;

  // Whether a chain names the backend, directly or through the cache.
  bool uses(BackendKind kind) const;
  bool operator==(const LoginConfig&) const = default;
};

}  // namespace coney
