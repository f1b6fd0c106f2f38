#include "broker/config/login_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace coney {
namespace {

// The settings whose keys have one prefix.
class Branch {
 public:
  explicit Branch(const LoginSettings& all) : all_(all) {}

  Branch child(const std::string& name) const {
    Branch branch = *this;
    branch.prefix_.push_back(name);
    return branch;
  }
  Branch operator[](std::string_view path) const {
    Branch branch = *this;
    for (std::string& name : split_key(path)) branch.prefix_.push_back(std::move(name));
    return branch;
  }

  std::string key() const { return fmt::format("{}", fmt::join(prefix_, ".")); }
  const Value* value() const {
    const auto found = all_.find(prefix_);
    return found == all_.end() ? nullptr : &found->second;
  }
  std::string text() const { return value() ? value()->text : ""; }
  std::set<std::string, ByPosition> names() const {
    std::set<std::string, ByPosition> found;
    for (auto each = all_.upper_bound(prefix_); each != all_.end(); ++each) {
      const std::vector<std::string>& key = each->first;
      if (std::ranges::mismatch(prefix_, key).in1 != prefix_.end()) break;
      found.insert(key[prefix_.size()]);
    }
    return found;
  }

  // These leave their argument as it is if nothing is set.
  template <typename Text>
  void read_text(Text& into) const {
    if (value()) into = value()->text;
  }
  void read(std::string& into) const { read_text(into); }
  void read(bool& into) const {
    if (value()) into = value()->boolean;
  }
  void read(std::chrono::milliseconds& into) const {
    if (value() && !value()->infinite) into = std::chrono::milliseconds(value()->integer);
  }
  template <std::integral Number>
  void read(Number& into) const {
    if (value()) into = static_cast<Number>(value()->integer);
  }
  void read(std::vector<std::string>& into) const {
    if (!names().empty()) into.clear();
    for (const std::string& name : names()) into.push_back(child(name).text());
  }
  void read(std::map<std::string, std::string>& into) const {
    for (const std::string& name : names()) {
      if (child(name).value()) into[name] = child(name).text();
    }
  }

 private:
  const LoginSettings& all_;
  std::vector<std::string> prefix_;
};

void read_backend(const Branch& setting, BackendKind& into) {
  if (!setting.value()) return;
  const std::string name = setting.text() == "oauth" ? "oauth2" : setting.text();
  const auto is_it = [&name](std::string_view known) { return name.ends_with(known); };
  into =
      static_cast<BackendKind>(std::ranges::find_if(kBackendNames, is_it) - kBackendNames.begin());
}

// As in RabbitMQ, an entry that names only one role uses that backend for both.
ChainEntry entry_of(const Branch& setting) {
  ChainEntry entry;
  read_backend(setting["authz"], entry.authn);
  read_backend(setting, entry.authn);
  read_backend(setting["authn"], entry.authn);
  entry.authz = entry.authn;
  read_backend(setting, entry.authz);
  read_backend(setting["authz"], entry.authz);
  bool has_authz = setting["authz"].value() != nullptr;
  for (const std::string& name : setting["authz"].names()) {
    read_backend(setting["authz"].child(name),
                 std::exchange(has_authz, true) ? entry.further_authz.emplace_back() : entry.authz);
  }
  return entry;
}

void read_chain(const Branch& settings, std::vector<ChainEntry>& chain) {
  if (!settings.names().empty()) chain.clear();
  for (const std::string& name : settings.names()) chain.push_back(entry_of(settings.child(name)));
}

BackendTls tls_of(const Branch& settings) {
  BackendTls tls;
  settings["cacertfile"].read(tls.files.ca_certificate_file);
  settings["certfile"].read(tls.files.certificate_file);
  settings["keyfile"].read(tls.files.key_file);
  settings["password"].read(tls.files.key_password);
  settings["depth"].read(tls.files.depth);
  settings["versions"].read(tls.files.versions);
  settings["ciphers"].read(tls.files.ciphers);
  for (const char* key : {"peer_verification", "verify"}) {
    if (const Value* verify = settings[key].value())
      tls.files.verify = static_cast<TlsConfig::Verify>(verify->choice);
  }
  settings["sni"].read_text(tls.server_name);
  if (tls.server_name == "none" || tls.server_name == "disable") tls.server_name = "";
  return tls;
}

HttpBackendConfig http_of(const Branch& settings) {
  HttpBackendConfig http{.posts = settings["http_method"].text() == "post",
                         .tls = tls_of(settings["ssl_options"])};
  settings["user_path"].read(http.user_path);
  settings["vhost_path"].read(http.vhost_path);
  settings["resource_path"].read(http.resource_path);
  settings["topic_path"].read(http.topic_path);
  settings["request_timeout"].read(http.request_timeout);
  settings["connection_timeout"].read(http.connection_timeout);
  settings["authorization_failure_disclosure"].read(http.discloses_reasons);
  return http;
}

LdapConfig::Bind bind_of(const Branch& setting) {
  using enum LdapConfig::Bind::As;
  if (setting["user_dn"].value())
    return {kAccount, setting["user_dn"].text(), setting["password"].text()};
  return {setting.text() == "anon" ? kAnonymous : kUser};
}

std::string unless_none(const Branch& setting) {
  return setting.text() == "none" ? "" : setting.text();
}

LdapConfig ldap_of(const Branch& settings) {
  LdapConfig ldap{.logs = settings["log"].value() && settings["log"].text() != "false",
                  .user_bind_pattern = unless_none(settings["user_bind_pattern"]),
                  .dn_lookup_attribute = unless_none(settings["dn_lookup_attribute"]),
                  .dn_lookup_base = unless_none(settings["dn_lookup_base"]),
                  .group_lookup_base = unless_none(settings["group_lookup_base"]),
                  .dn_lookup_bind = bind_of(settings["dn_lookup_bind"]),
                  .other_bind = bind_of(settings["other_bind"]),
                  .tls = tls_of(settings["ssl_options"])};
  settings["servers"].read(ldap.servers);
  settings["port"].read(ldap.port);
  settings["connection_pool_size"].read(ldap.pool_size);
  settings["timeout"].read(ldap.timeout);
  settings["idle_timeout"].read(*ldap.idle_timeout);
  if (settings["idle_timeout"].text() == "infinity") ldap.idle_timeout.reset();
  settings["user_dn_pattern"].read(ldap.user_dn_pattern);
  settings["use_ssl"].read(ldap.uses_ssl);
  settings["use_starttls"].read(ldap.uses_starttls);
  return ldap;
}

void read_queries(const Branch& settings, LdapConfig& ldap, const ReportFault& fail) {
  for (const std::string& name : settings.names()) {
    const std::string key = settings.child(name).key();
    auto parsed = erlang::parse_expressions(settings.child(name).text());
    if (const auto* fault = std::get_if<erlang::SyntaxFault>(&parsed)) {
      fail(key, fmt::format("{}: syntax error at character {}: {}", key, fault->position + 1,
                            fault->what));
    } else if (auto& terms = std::get<std::vector<erlang::Term>>(parsed); terms.size() != 1) {
      fail(key, key + ": expected one term");
    } else {
      ldap.queries[name] = std::move(terms.front());
    }
  }
}

OauthProviderConfig provider_of(const Branch& settings) {
  OauthProviderConfig provider{.tls = tls_of(settings["https"])};
  settings["issuer"].read(provider.issuer);
  settings["verify_iss"].read(provider.verifies_issuer);
  settings["allow_http"].read(provider.allows_http);
  settings["jwks_url"].read(provider.jwks_uri);
  settings["jwks_uri"].read(provider.jwks_uri);
  settings["authorization_endpoint"].read(provider.authorization_endpoint);
  settings["token_endpoint"].read(provider.token_endpoint);
  settings["end_session_endpoint"].read(provider.end_session_endpoint);
  settings["discovery_endpoint_path"].read(provider.discovery_path);
  settings["discovery_endpoint_params"].read(provider.discovery_parameters);
  settings["signing_keys"].read(provider.key_files);
  settings["inline_signing_keys"].read(provider.inline_keys);
  settings["default_key"].read(provider.default_key);
  settings["algorithms"].read(provider.algorithms);
  return provider;
}

void read_claims(const Branch& settings, ResourceServerConfig& server) {
  settings["scope_prefix"].read_text(server.scope_prefix);
  settings["additional_scopes_key"].read(server.additional_scopes_key);
  settings["preferred_username_claims"].read(server.username_claims);
  settings["resource_server_type"].read(server.type);
  settings["verify_aud"].read(server.verifies_audience);
  settings["require_exp"].read(server.requires_expiry);
  const Branch aliases = settings["scope_aliases"];
  if (!aliases.names().empty()) server.scope_aliases.clear();
  aliases.read(server.scope_aliases);
  for (const std::string& name : aliases.names()) {
    const Branch pair = aliases.child(name);
    if (pair["alias"].value()) server.scope_aliases[pair["alias"].text()] = pair["scope"].text();
  }
}

OauthConfig oauth_of(const Branch& settings, const ReportFault& fail) {
  constexpr std::size_t kMostServers = 256;  // Each has a copy of the general settings.
  if (const Branch servers = settings["resource_servers"]; servers.names().size() > kMostServers) {
    fail(servers.key(), fmt::format("{} has more than {} entries", servers.key(), kMostServers));
    return {};
  }
  ResourceServerConfig root{.id = settings["resource_server_id"].text(),
                            .provider = settings["default_oauth_provider"].text()};
  read_claims(settings, root);
  OauthConfig oauth{{root}, {{"", provider_of(settings)}}};
  for (const std::string& name : settings["oauth_providers"].names()) {
    oauth.providers[name] = provider_of(settings["oauth_providers"].child(name));
  }
  for (const std::string& name : settings["resource_servers"].names()) {
    const Branch own = settings["resource_servers"].child(name);
    ResourceServerConfig& server = oauth.resource_servers.emplace_back(root);
    server.id = own["id"].value() ? own["id"].text() : name;
    own["oauth_provider_id"].read(server.provider);
    read_claims(own, server);
  }
  return oauth;
}

void read_client(const Branch& settings, DashboardLoginConfig& login) {
  settings["oauth_client_id"].read(login.client_id);
  settings["oauth_client_secret"].read(login.client_secret);
  settings["oauth_provider_url"].read(login.provider_url);
  settings["oauth_metadata_url"].read(login.metadata_url);
  settings["oauth_scopes"].read(login.scopes);
  settings["oauth_authorization_endpoint_params"].read(login.authorization_parameters);
  settings["oauth_token_endpoint_params"].read(login.token_parameters);
}

std::vector<DashboardLoginConfig> dashboard_logins_of(const Branch& settings,
                                                      const OauthConfig& oauth,
                                                      const ReportFault& warn) {
  std::vector<DashboardLoginConfig> logins;
  const Branch servers = settings["oauth_resource_servers"];
  for (const ResourceServerConfig& server : oauth.resource_servers) {
    DashboardLoginConfig login{.resource_server = server.id};
    bool is_disabled = server.id.empty();
    std::string logon_type = settings["oauth_initiated_logon_type"].text();
    read_client(settings, login);
    for (const std::string& name : servers.names()) {
      const Branch own = servers.child(name);
      if ((own["id"].value() ? own["id"].text() : name) != server.id) continue;
      read_client(own, login);
      own["oauth_initiated_logon_type"].read(logon_type);
      own["label"].read(login.label);
      own["disabled"].read(is_disabled);
    }
    if (is_disabled) continue;
    if (logon_type != "idp_initiated" && !login.client_id.empty()) {
      logins.push_back(std::move(login));
      continue;
    }
    warn("management.oauth_",
         fmt::format("the dashboard offers no OAuth login for '{}': {}", server.id,
                     logon_type == "idp_initiated"
                         ? "Coney does not support oauth_initiated_logon_type = idp_initiated"
                         : "management.oauth_client_id is not set"));
  }
  return logins;
}

void check_ldap(const LdapConfig& ldap, const ReportFault& fail) {
  const auto need = [&fail](bool is_met, const std::string& key, std::string_view what) {
    if (!is_met) fail("auth_ldap." + key, fmt::format("auth_ldap.{} {}", key, what));
  };
  need(!ldap.servers.empty(), "servers", "must name a server for the backend ldap");
  need(!ldap.uses_ssl || !ldap.uses_starttls, "use_starttls", "cannot be combined with use_ssl");
  need(ldap.dn_lookup_attribute.empty() || !ldap.dn_lookup_base.empty(), "dn_lookup_attribute",
       "needs auth_ldap.dn_lookup_base");
  for (const auto& [key, bind] : {std::pair("dn_lookup_bind", &ldap.dn_lookup_bind),
                                  std::pair("other_bind", &ldap.other_bind)}) {
    need(bind->as != LdapConfig::Bind::As::kAccount || !bind->password.empty(), key,
         "needs a password beside its user_dn");
  }
}

void check_oauth(const OauthConfig& oauth, const ReportFault& fail) {
  if (oauth.resource_servers.size() == 1 && oauth.resource_servers.front().id.empty()) {
    return fail("auth_oauth2.", "the backend oauth2 needs auth_oauth2.resource_server_id");
  }
  for (const ResourceServerConfig& server : oauth.resource_servers) {
    if (oauth.providers.contains(server.provider)) continue;
    fail("auth_oauth2.", fmt::format("auth_oauth2.oauth_providers has no '{}'", server.provider));
  }
}

}  // namespace

bool ChainEntry::names(BackendKind kind) const {
  return authn == kind || authz == kind || std::ranges::count(further_authz, kind) != 0;
}

bool LoginConfig::uses(BackendKind kind) const {
  const auto is_named = [this](BackendKind wanted) {
    const auto names = [wanted](const ChainEntry& each) { return each.names(wanted); };
    return std::ranges::any_of(chain, names) || std::ranges::any_of(api_chain, names);
  };
  return is_named(kind) || (cache.cached.names(kind) && is_named(BackendKind::kCache));
}

bool is_essential(const LoginConfig& config, std::string_view key) {
  if (key.starts_with("auth_http.")) return config.uses(BackendKind::kHttp);
  if (key.starts_with("auth_ldap.ssl_options.") && !config.ldap.uses_ssl &&
      !config.ldap.uses_starttls)
    return false;
  if (key.starts_with("auth_ldap.")) return config.uses(BackendKind::kLdap);
  if (key.starts_with("auth_oauth2.")) return config.uses(BackendKind::kOauth2);
  if (key.starts_with("auth_cache.")) return config.uses(BackendKind::kCache);
  return !key.starts_with("management.oauth_") || key == "management.oauth_enabled";
}

LoginConfig read_login_settings(const ConfigDraft& draft, const ReportFault& fail,
                                const ReportFault& warn) {
  const Branch all(draft.login_settings);
  LoginConfig config{.http = http_of(all["auth_http"]),
                     .cache = {.cached = entry_of(all["auth_cache.cached_backend"])},
                     .ldap = ldap_of(all["auth_ldap"]),
                     .oauth = oauth_of(all["auth_oauth2"], fail)};
  read_chain(all["auth_backends"], config.chain);
  config.api_chain = config.chain;
  read_chain(all["http_dispatch.auth_backends"], config.api_chain);
  all["auth_cache.cache_ttl"].read(config.cache.ttl);
  all["auth_cache.cache_refusals"].read(config.cache.keeps_refusals);
  all["management.oauth_disable_basic_auth"].read(config.hides_password_form);
  all["management.disable_basic_auth"].read(config.api_refuses_passwords);

  if (config.cache.cached.names(BackendKind::kCache) && is_essential(config, "auth_cache."))
    fail("auth_cache.cached_backend", "auth_cache.cached_backend cannot be the cache itself");
  if (config.uses(BackendKind::kLdap)) {
    read_queries(all["auth_ldap.queries"], config.ldap, fail);
    for (const auto& [name, query] : draft.advanced_queries) config.ldap.queries[name] = query;
    check_ldap(config.ldap, fail);
  }
  if (config.uses(BackendKind::kOauth2)) check_oauth(config.oauth, fail);
  const Branch enabled = all["management.oauth_enabled"];
  if (!enabled.value() || !enabled.value()->boolean) return config;
  if (config.uses(BackendKind::kOauth2)) {
    config.dashboard_logins = dashboard_logins_of(all["management"], config.oauth, warn);
  } else {
    warn(enabled.key(),
         "the dashboard offers no OAuth login: " + enabled.key() + " needs the backend oauth2");
  }
  return config;
}

}  // namespace coney
