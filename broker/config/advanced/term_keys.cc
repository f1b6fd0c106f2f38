#include "broker/config/advanced/term_keys.h"

#include <algorithm>

#include "broker/config/config_key.h"

namespace coney::advanced {
namespace {

using Renaming = std::pair<std::string_view, std::string_view>;

// The prefix of the keys that correspond to an application's terms.
constexpr Renaming kApplications[] = {{"rabbit", ""},
                                      {"kernel", ""},
                                      {"ssl", "ssl."},
                                      {"syslog", "log.syslog."},
                                      {"amqp_client", "amqp_client."},
                                      {"rabbitmq_auth_backend_cache", "auth_cache."},
                                      {"rabbitmq_auth_backend_http", "auth_http."},
                                      {"rabbitmq_auth_backend_ldap", "auth_ldap."},
                                      {"rabbitmq_auth_backend_oauth2", "auth_oauth2."},
                                      {"rabbitmq_event_exchange", "event_exchange."},
                                      {"rabbitmq_management", "management."},
                                      {"rabbitmq_mqtt", "mqtt."},
                                      {"rabbitmq_prometheus", "prometheus."},
                                      {"rabbitmq_shovel", "shovel."},
                                      {"rabbitmq_stomp", "stomp."},
                                      {"rabbitmq_stream", "stream."},
                                      {"rabbitmq_trust_store", "trust_store."},
                                      {"rabbitmq_web_dispatch", "http_dispatch."},
                                      {"rabbitmq_web_mqtt", "web_mqtt."},
                                      {"rabbitmq_web_stomp", "web_stomp."}};

// Terms whose key in rabbitmq.conf has another name.
constexpr Renaming kRenamedTerms[] = {
    {"tcp_listeners", "listeners.tcp"},
    {"ssl_listeners", "listeners.ssl"},
    {"permit_deprecated_features", "deprecated_features.permit"},
    {"quorum_relaxed_checks_on_redeclaration",
     "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration"},
    {"cluster_nodes", "cluster_formation.classic_config.nodes"},
    {"cluster_formation.peer_discovery_dns", "cluster_formation.dns"},
    {"cluster_formation.peer_discovery_k8s", "cluster_formation.k8s"},
    {"inet_dist_use_interface", "distribution.listener.interface"},
    {"definitions.local_path", "definitions.local.path"},
    {"definitions.ssl_options", "definitions.tls"},
    {"definitions.url", "definitions.https.url"},
    {"management.content_security_policy", "management.csp.policy"},
    {"management.strict_transport_security", "management.hsts.policy"},
    {"log.file.date", "log.file.rotation.date"},
    {"log.file.size", "log.file.rotation.size"},
    {"log.file.count", "log.file.rotation.count"},
    {"log.file.compress", "log.file.rotation.compress"},
    {"log.syslog.app_name", "log.syslog.identity"},
    {"log.syslog.dest_host", "log.syslog.host"},
    {"log.syslog.dest_port", "log.syslog.port"},
    {"log.syslog.enabled", "log.syslog"},
    {"quorum_cluster_size", "quorum_queue.initial_cluster_size"},
    {"log.categories", "log"},
    {"log.console.enabled", "log.console"},
    {"log.file.file", "log.file"},
    {"disk_free_limit.mem_relative", "disk_free_limit.relative"},
    {"amqp_client.ssl_options.server_name_indication", "amqp_client.ssl_options.sni"},
    {"auth_http.ssl_hostname_verification", "auth_http.ssl_options.hostname_verification"},
    {"auth_http.ssl_options.server_name_indication", "auth_http.ssl_options.sni"},
    {"auth_ldap.pool_size", "auth_ldap.connection_pool_size"},
    {"auth_ldap.resource_access_query", "auth_ldap.queries.resource_access"},
    {"auth_ldap.ssl_hostname_verification", "auth_ldap.ssl_options.hostname_verification"},
    {"auth_ldap.ssl_options.server_name_indication", "auth_ldap.ssl_options.sni"},
    {"auth_ldap.tag_queries", "auth_ldap.queries.tags"},
    {"auth_ldap.topic_access_query", "auth_ldap.queries.topic_access"},
    {"auth_ldap.vhost_access_query", "auth_ldap.queries.vhost_access"},
    {"auth_oauth2.cacertfile", "auth_oauth2.https.cacertfile"},
    {"auth_oauth2.crl_check", "auth_oauth2.https.crl_check"},
    {"auth_oauth2.depth", "auth_oauth2.https.depth"},
    {"auth_oauth2.hostname_verification", "auth_oauth2.https.hostname_verification"},
    {"auth_oauth2.key_config", "auth_oauth2"},
    {"auth_oauth2.peer_verification", "auth_oauth2.https.peer_verification"},
    {"auth_oauth2.verify", "auth_oauth2.https.verify"},
    {"management.cors_allow_origins", "management.cors.allow_origins"},
    {"management.cors_max_age", "management.cors.max_age"},
    {"management.disable_management_stats", "management.disable_stats"},
    {"management.tcp_config", "management.tcp"},
    {"management.ssl_config", "management.ssl"},
    {"management.ssl.ssl_opts", "management.ssl"},
    {"prometheus.tcp_config", "prometheus.tcp"},
    {"prometheus.ssl_config", "prometheus.ssl"},
    {"prometheus.ssl.ssl_opts", "prometheus.ssl"},
    {"mqtt.tcp_listeners", "mqtt.listeners.tcp"},
    {"mqtt.ssl_listeners", "mqtt.listeners.ssl"},
    {"mqtt.retained_message_store_max_messages", "mqtt.retained_message_store.max_messages"},
    {"mqtt.retained_message_store_max_size_bytes", "mqtt.retained_message_store.max_size_bytes"},
    {"stomp.tcp_listeners", "stomp.listeners.tcp"},
    {"stomp.ssl_listeners", "stomp.listeners.ssl"},
    {"stomp.default_user.login", "stomp.default_user"},
    {"stomp.default_user.passcode", "stomp.default_pass"},
    {"stream.tcp_listeners", "stream.listeners.tcp"},
    {"stream.ssl_listeners", "stream.listeners.ssl"},
    {"web_mqtt.tcp_config", "web_mqtt.tcp"},
    {"web_mqtt.ssl_config", "web_mqtt.ssl"},
    {"web_mqtt.cowboy_ws_opts", "web_mqtt.ws_opts"},
    {"web_mqtt.strict_transport_security", "web_mqtt.hsts.policy"},
    {"web_stomp.tcp_config", "web_stomp.tcp"},
    {"web_stomp.ssl_config", "web_stomp.ssl"},
    {"web_stomp.cowboy_ws_opts", "web_stomp.ws_opts"},
    {"web_stomp.strict_transport_security", "web_stomp.hsts.policy"}};

// A key with one of these parts says who gets in or what is encrypted, unless it has one of the
// harmless parts, too.
constexpr std::string_view kGuardingParts[] = {"ssl",
                                               "tls",
                                               "auth_backends",
                                               "auth_mechanisms",
                                               "authentication",
                                               "listeners",
                                               ".ip",
                                               "loopback_users",
                                               "trust_store",
                                               "anonymous_login",
                                               "default_user",
                                               "default_pass",
                                               "default_permissions",
                                               "validation_backend",
                                               "load_definitions",
                                               "definitions.local",
                                               "definitions.https",
                                               "import_backend",
                                               "disable_basic_auth",
                                               "restrictions",
                                               "require_auth",
                                               "listener.interface",
                                               "proxy_protocol"};
constexpr std::string_view kHarmlessParts[] = {"honor_cipher_order",
                                               "honor_ecc_order",
                                               "_renegotiat",
                                               "reuse_sessions",
                                               ".log_",
                                               ".dh",
                                               "hibernate_after",
                                               "pem_cache",
                                               "cowboy_opts",
                                               "num_ssl_acceptors",
                                               "ssl.session_",
                                               "customize_hostname_check",
                                               "ssl_allow_poodle_attack",
                                               "ssl_apps",
                                               "ipv6_v6only",
                                               "listeners_startup_delay",
                                               ".backlog",
                                               ".compress",
                                               ".advertised_"};

// The same for the terms of a backend. A misspelt LDAP query would grant everything.
constexpr std::string_view kGuardingBackendParts[] = {"quer", "https.", "verify", "cacert"};
constexpr std::string_view kHarmlessBackendParts[] = {"fail_if_no_peer_cert", ".depth"};

// These parts guard, too, in the keys of MQTT, STOMP and the stream protocol.
constexpr std::string_view kGuardingProtocolParts[] = {
    "allow_", "vhost", "exchange", ".port", "http_auth", "implicit_connect", "unauthorized"};

bool has_part(std::string_view key, std::span<const std::string_view> parts) {
  return std::ranges::any_of(parts, [key](auto part) { return key.find(part) != key.npos; });
}

// Whether Coney knows the term, so that only its shape or its value can be at fault.
bool is_near_a_row(const std::string& key) {
  const std::string longer = key + ".1.";
  for (std::size_t dot = 0; (dot = longer.find('.', dot + 1)) != longer.npos;) {
    if (const auto match = find_key(longer.substr(0, dot)); match && match->row) return true;
  }
  return false;
}

}  // namespace

std::optional<std::string_view> prefix_of_application(std::string_view name) {
  const auto* known = std::ranges::find(kApplications, name, &Renaming::first);
  return known == std::end(kApplications) ? std::nullopt : std::optional(known->second);
}

std::string key_of_term(std::string path) {
  const auto* renamed = std::ranges::find(kRenamedTerms, path, &Renaming::first);
  if (renamed != std::end(kRenamedTerms)) return std::string(renamed->second);
  constexpr std::string_view kScopes = ".extra_scopes_source";  // Each resource server may have it.
  if (path.ends_with(kScopes))
    path.replace(path.size() - kScopes.size(), kScopes.size(), ".additional_scopes_key");
  return path;
}

std::string advice_on(std::string_view key) {
  if (key.starts_with("inet_dist_listen_")) return "; the port of the links is cluster.port";
  if (key.starts_with("ssl.") && key.find("version") != key.npos)
    return "; set ssl_options.versions";
  const auto match = find_key(key);
  if (!match || !match->row || !match->row->refusal.empty() || match->row->secret) return {};
  return "; the key of that name takes " + accepted_values(match->row->value);
}

bool is_of_a_backend(std::string_view key) {
  constexpr std::array kPrefixes{"auth_cache.", "auth_http.", "auth_ldap.", "auth_oauth2.",
                                 "definitions.tls."};
  return std::ranges::any_of(kPrefixes, [key](auto prefix) { return key.starts_with(prefix); });
}

bool is_of_a_protocol(std::string_view key) {
  constexpr std::array kPrefixes{"mqtt.", "stomp.", "stream.", "web_mqtt.", "web_stomp."};
  return std::ranges::any_of(kPrefixes, [key](auto prefix) { return key.starts_with(prefix); });
}

bool guards_access(const std::string& key) {
  if (key.starts_with("log.syslog.")) return false;  // Release 0.4.0 has started with any of them.
  // Erlang's own application `ssl` has no such setting, although many files give it.
  if (key.starts_with("ssl.versions") || has_part(key, kHarmlessParts)) return false;
  if (is_of_a_protocol(key) && has_part(key, kGuardingProtocolParts)) return true;
  if (!is_of_a_backend(key)) return has_part(key, kGuardingParts);
  return !has_part(key, kHarmlessBackendParts) &&
         (has_part(key, kGuardingParts) || has_part(key, kGuardingBackendParts) ||
          is_near_a_row(key));
}

}  // namespace coney::advanced
