#include "broker/config/loader/config_finish.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "broker/base/log/log_rotation.h"
#include "broker/base/transport/certificate_purpose.h"
#include "broker/base/transport/tls_ciphers.h"
#include "broker/config/erlang_cookie.h"
#include "broker/config/loader/tls_faults.h"
#include "broker/config/login_settings.h"
#include "broker/config/peer_discovery.h"
#include "broker/config/tls_options.h"
#include "persistence/directory/data_directory.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

template <typename T, typename Less>
std::vector<T> values_of(std::map<std::string, T, Less>&& values) {
  std::vector<T> list;
  list.reserve(values.size());
  for (auto& [name, value] : values) list.push_back(std::move(value));
  return list;
}

std::vector<Listener> named_listeners(Numbered<Listener>&& listeners) {
  for (auto& [name, listener] : listeners) listener.name = name;
  return values_of(std::move(listeners));
}

std::string short_host_name() {
  char name[256] = "localhost";
  if (gethostname(name, sizeof name - 1) != 0) return "localhost";
  const std::string_view host(name);
  return std::string(host.substr(0, host.find('.')));
}

// Listeners of the HTTP API or of the metrics.
struct WebKeys {
  std::string_view plain, tls;  // prefixes of their keys
  std::string_view plain_name, tls_name;
  std::uint16_t plain_port, tls_port;
};
constexpr WebKeys kManagement = {
    "management.tcp.", "management.ssl.", "http", "https", 15672, 15671};
constexpr WebKeys kPrometheus = {
    "prometheus.tcp.", "prometheus.ssl.", "prometheus", "prometheus_tls", 15692, 15691};
constexpr std::string_view kEither = "management.listener.";
constexpr std::string_view kEitherTls = "management.listener.ssl_opts.";
constexpr std::string_view kBroker = "ssl_options.";
constexpr std::string_view kLinks = "cluster.ssl_options.";
constexpr std::string_view kFormation = "cluster_formation.";
constexpr std::string_view kNodes = "cluster_formation.classic_config.nodes.";

class Finish {
 public:
  Finish(ConfigDraft&& draft, const Environment& environment, LoadedConfig& loaded)
      : draft_(std::move(draft)), environment_(environment), loaded_(loaded) {}

  void run() {
    finish_listeners();
    finish_access();
    config_.logins = read_login_settings(draft_, std::bind_front(&Finish::fail, this),
                                         std::bind_front(&Finish::warn, this));
    finish_passwords();
    finish_definitions();
    finish_limits();
    finish_node();
    finish_log();
    finish_cluster();
    finish_management();
    finish_metrics();
    finish_client_tls();
    finish_session_expiry();
    finish_shovels();
    loaded_.config = std::move(config_);
  }

 private:
  // The place of the last key that begins so; empty: there is none.
  std::string place_of(std::string_view prefix) const {
    const auto& settings = loaded_.settings;
    const auto found = std::find_if(settings.rbegin(), settings.rend(), [&](const auto& setting) {
      return std::string_view(setting.key).starts_with(prefix);
    });
    return found == settings.rend() ? "" : found->where;
  }
  bool has(std::string_view prefix) const { return !place_of(prefix).empty(); }
  void fail(std::string_view key, std::string message) {
    loaded_.errors.push_back({place_of(key), std::move(message)});
  }
  void warn(std::string_view key, std::string message) {
    loaded_.warnings.push_back({place_of(key), std::move(message)});
  }

  // ---- TLS ----

  TlsConfig finish_tls(TlsDraft&& draft, std::string_view prefix) {
    TlsConfig tls = std::move(draft.config);
    if (!draft.versions.empty()) tls.versions = values_of(std::move(draft.versions));
    for (const auto& [number, name] : draft.ciphers) {
      if (is_known_cipher(name)) continue;
      warn(fmt::format("{}ciphers.{}", prefix, number),
           fmt::format("{}ciphers.{}: OpenSSL has no cipher suite '{}'; the suite is ignored",
                       prefix, number, name));
    }
    tls.ciphers = values_of(std::move(draft.ciphers));
    finish_crl_sources(draft.crl_sources, prefix, tls.peers);
    if (!tls.peers.trust_directory.empty()) {
      tls.verify = TlsConfig::Verify::kPeer;
      tls.fail_if_no_peer_certificate = true;
    }
    return tls;
  }

  void finish_crl_sources(const Numbered<TlsDraft::CrlSource>& sources, std::string_view prefix,
                          PeerRules& peers) {
    for (const auto& [number, source] : sources) {
      const std::string key = fmt::format("{}crl_sources.{}", prefix, number);
      if (peers.revocation == PeerRules::Revocation::kNone) {
        warn(key, fmt::format("{} has no effect without {}crl_check", key, prefix));
      } else if (source.kind == "dir" && !source.path.empty()) {
        peers.crl_directories.push_back(source.path);
      } else if (source.kind == "http" && source.path.empty()) {
        peers.crl_download_timeout = source.timeout;
      } else {
        fail(key, key + ": expected dir with a path, or http without one");
      }
    }
  }

  // What a listener with these keys cannot be opened without. `listener`: the keys that ask for it.
  void check_tls(const TlsConfig& tls, std::string_view listener, std::string_view prefix) {
    for (KeyFault& fault : tls_faults(tls, listener, prefix))
      fail(fault.key, std::move(fault.message));
  }

  void finish_client_tls() {
    if (draft_.client_tls_versions.empty()) return;
    config_.client_tls.versions = values_of(std::move(draft_.client_tls_versions));
  }

  void finish_listeners() {
    if (!draft_.tcp_listeners.empty()) {
      config_.tcp_listeners = named_listeners(std::move(draft_.tcp_listeners));
    }
    config_.tls_listeners = named_listeners(std::move(draft_.tls_listeners));
    if (draft_.no_tcp_listeners) config_.tcp_listeners.clear();
    if (draft_.no_tls_listeners) config_.tls_listeners.clear();
    config_.tls = finish_tls(std::move(draft_.tls), kBroker);
    if (!config_.tls_listeners.empty()) check_tls(config_.tls, "listeners.ssl", kBroker);
    config_.web_mqtt.tls_options = finish_tls(std::move(draft_.web_mqtt_tls), "web_mqtt.ssl.");
    config_.web_stomp.tls_options = finish_tls(std::move(draft_.web_stomp_tls), "web_stomp.ssl.");
  }

  // ---- who gets in, and what they find ----

  void finish_access() {
    if (!draft_.auth_mechanisms.empty()) {
      config_.auth_mechanisms = values_of(std::move(draft_.auth_mechanisms));
      config_.amqp10.offers_anonymous =
          std::ranges::count(config_.auth_mechanisms, "ANONYMOUS") != 0;
    }
    for (const auto& [user, loopback_only] : draft_.loopback_users) {
      std::erase(config_.loopback_users, user);
      if (loopback_only) config_.loopback_users.push_back(user);
    }
    if (draft_.no_loopback_users) config_.loopback_users.clear();
    if (draft_.user_tags.empty()) return;
    config_.defaults.tags.clear();
    for (const auto& [tag, set] : draft_.user_tags) {
      if (set) config_.defaults.tags.push_back(tag);
    }
  }

  void finish_passwords() {
    using enum PasswordRules::Check;
    PasswordRules& rules = config_.passwords;
    const std::string& module = draft_.password_hashing;
    if (module == "rabbit_password_hashing_sha512") {
      rules.hashing = PasswordHashing::kSha512;
    } else if (module == "rabbit_password_hashing_md5") {
      rules.hashing = PasswordHashing::kMd5;
    } else if (!module.empty() && module != "rabbit_password_hashing_sha256") {
      warn("password_hashing_module",
           "password_hashing_module: Coney lacks " + module + ", and uses SHA-256");
    }
    config_.defaults.hashing = config_.vhost_defaults.hashing = rules.hashing;
    const std::string length = "credential_validator.min_length",
                      pattern = "credential_validator.regexp";
    for (const auto& [key, check] : {std::pair(length, kLength), {pattern, kPattern}}) {
      if (has(key) && rules.check != check)
        warn(key, key + " has no effect without its credential_validator.validation_backend");
    }
    if (rules.check == kPattern && !has(pattern))
      fail("credential_validator.", "this validation_backend needs " + pattern);
    for (const auto& [name, user] : config_.vhost_defaults.users) {
      if (const auto refusal = rules.refusal_of(user.password); refusal && !user.password.empty())
        fail("default_users.", fmt::format("default_users.{}.password: {}", name, *refusal));
    }
  }

  // A node that overlooked its definitions would create guest instead.
  void finish_definitions() {
    const std::string url = "definitions.https.url", backend = "definitions.import_backend";
    if (!draft_.imports_by_https) {
      if (has("definitions.tls."))
        warn("definitions.tls.", "definitions.tls has no effect without " + backend + " = https");
      if (std::exchange(config_.definitions_url, {}).empty()) return;
      const std::string message = url + " needs " + backend + " = https";
      return config_.load_definitions.empty() ? fail(url, message) : warn(url, message);
    }
    if (config_.definitions_url.empty()) fail(backend, backend + " = https needs " + url);
    if (config_.definitions_url.starts_with("http:"))
      warn(url, url + ": the URL is not https, so whoever controls the network can add users");
    config_.definitions_tls = finish_tls(std::move(draft_.definitions_tls), "definitions.tls.");
  }

  void finish_limits() {
    set_limit(config_.memory_high_watermark, draft_.memory_high_watermark,
              "vm_memory_high_watermark");
    set_limit(config_.disk_free_limit, draft_.disk_free_limit, "disk_free_limit");
  }

  void set_limit(ResourceLimit& limit, ResourceLimit& given, std::string_view key) {
    if (given.absolute && given.relative) {
      warn(key, fmt::format("{0}.absolute takes precedence over {0}.relative", key));
      given.relative.reset();
    }
    if (given != ResourceLimit()) limit = given;
  }

  void finish_node() {
    if (config_.node_name.empty()) config_.node_name = "rabbit@" + short_host_name();
    if (config_.cluster_name.empty()) config_.cluster_name = config_.node_name;
    if (config_.data_dir.empty()) config_.data_dir = default_data_dir(environment_);
  }

  void finish_log() {
    if (log::SyslogConfig& syslog = config_.log.syslog; syslog.way == log::SyslogConfig::Way::kTls)
      syslog.tls = tls_options(finish_tls(std::move(draft_.syslog_tls), "log.syslog.ssl_options."));
    const std::string rotation = "log.file.rotation";
    config_.log.rotation.times = log::parse_rotation_times(draft_.log_rotation_date);
    if (!config_.log.rotation.times && !draft_.log_rotation_date.empty())
      warn(rotation + ".date",
           rotation + ".date is ignored; expected a time such as $D0 or $W0D23");
    if (config_.log.file.empty() && has(rotation))
      warn(rotation, rotation + " has no effect without log.file");
    if (config_.log.file.empty()) return;
    if ((config_.log.rotation.times || config_.log.rotation.bytes != 0) &&
        !has(rotation + ".count"))
      warn(rotation, "each rotation deletes the log; set " + rotation + ".count to keep old files");
    const fs::path log_dir =
        draft_.log_dir.empty() ? fs::path(config_.data_dir) / "log" : fs::path(draft_.log_dir);
    config_.log.file = (log_dir / config_.log.file).string();
  }

  void finish_cluster() {
    ClusterConfig& cluster = config_.cluster;
    cluster.nodes = values_of(std::move(draft_.cluster_nodes));
    choose_peer_discovery(draft_.node_finder, config_.node_name, draft_.first_ordinal, cluster);
    const bool seeks_others = seeks_other_nodes(cluster, config_.node_name);
    if (cluster.secret.empty()) {
      cluster.secret =
          find_erlang_cookie(config_.data_dir, environment_, seeks_others || may_be_joined());
    }
    if (cluster.secret.empty() && seeks_others) {
      cluster.discovery_fault =
          "cluster.secret is not set, and there is no readable Erlang cookie in the data "
          "directory, "
          "$HOME, /var/lib/rabbitmq or RABBITMQ_ERLANG_COOKIE";
    }
    if (!cluster.discovery_fault.empty()) {
      warn(kFormation, "peer discovery is disabled: " + cluster.discovery_fault);
    }
    if (cluster.secret.empty()) {
      cluster = {.size_hint = cluster.size_hint, .discovery_fault = cluster.discovery_fault};
      return;
    }
    check_cluster_nodes();
    cluster.tls = finish_tls(std::move(draft_.cluster_tls), kLinks);
    if (!draft_.asks_for_link_tls.empty() && !check_link_certificates(cluster.tls)) return;
    if (cluster.tls == TlsConfig()) return;
    cluster.tls.verify = TlsConfig::Verify::kPeer;
    cluster.tls.fail_if_no_peer_certificate = true;
    check_tls(cluster.tls, kLinks, kLinks);
  }

  // Erlang can do without a CA, and with a second certificate for the client's side.
  bool check_link_certificates(const TlsConfig& tls) {
    const char* lacks = tls.certificate_file.empty()      ? "a certfile"
                        : tls.ca_certificate_file.empty() ? "a cacertfile"
                        : is_only_for_servers(tls.certificate_file)
                            ? "a certfile that is valid for clients, too,"
                            : nullptr;
    if (!lacks) return true;
    loaded_.errors.push_back(
        {draft_.asks_for_link_tls,
         fmt::format(
             "-proto_dist needs {} in the server's TLS options or in cluster.ssl_options; without "
             "that argument, the nodes encrypt their links with the cluster's secret",
             lacks)});
    return false;
  }

  // In a container, scripts join nodes that have nothing but a cookie.
  bool may_be_joined() const {
    std::error_code error;
    return environment_.contains("CONEY_VOLUME") ||
           fs::exists(DataDirectoryPaths(config_.data_dir).cluster_path(), error);
  }

  void check_cluster_nodes() {
    for (const std::string& node : config_.cluster.nodes) {
      const std::size_t at = node.find('@');
      if (at != 0 && at != node.npos && at + 1 != node.size()) continue;
      fail(has(kNodes) ? kNodes : kFormation,
           "'" + node + "' is not a valid node name; expected the form rabbit@host");
    }
  }

  void finish_session_expiry() {
    if (!draft_.mqtt_subscription_ttl || has("mqtt.max_session_expiry_interval_seconds")) return;
    const std::string& text = *draft_.mqtt_subscription_ttl;
    if (text == "undefined") return config_.mqtt.max_session_expiry.reset();
    std::uint64_t milliseconds = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), milliseconds);
    if (error != std::errc() || end != text.data() + text.size()) {
      return warn("mqtt.subscription_ttl",
                  "mqtt.subscription_ttl is ignored; expected milliseconds or 'undefined'");
    }
    const std::uint64_t seconds = milliseconds / 1000 + (milliseconds % 1000 == 0 ? 0 : 1);
    config_.mqtt.max_session_expiry =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(seconds, UINT32_MAX));
  }

  // The keys take precedence, because they were the only way to define a shovel in 0.2.0.
  void finish_shovels() {
    config_.static_shovels.merge(draft_.advanced_shovels);
    for (const auto& [name, definition] : draft_.advanced_shovels) {
      warn("shovel.static.",
           fmt::format("these keys replace the shovel '{}' of advanced.config", name));
    }
  }

  // ---- HTTP ----

  static Listener web_listener(std::string_view name, const WebDraft& draft, std::uint16_t port) {
    return {std::string(name), draft.ip.value_or(""), draft.port.value_or(port)};
  }

  // A listener with TLS is there when its place or its files are named. The other one is then only
  // when its own place is, too.
  void finish_web(const WebKeys& keys, const WebDraft& plain, const WebDraft& secure,
                  const TlsConfig& tls, std::optional<Listener>& plain_listener,
                  std::optional<Listener>& tls_listener) {
    plain_listener = web_listener(keys.plain_name, plain, keys.plain_port);
    const bool has_files = !(tls.certificate_file + tls.key_file + tls.ca_certificate_file).empty();
    if (!secure.ip && !secure.port && !has_files) return;
    tls_listener = web_listener(keys.tls_name, secure, keys.tls_port);
    check_tls(tls, keys.tls, keys.tls);
    if (!plain.ip && !plain.port) plain_listener.reset();
  }

  void finish_management() {
    ManagementConfig& management = config_.management;
    management.cors_origins = values_of(std::move(draft_.cors_origins));
    management.tls = finish_tls(std::move(draft_.management_tls), kManagement.tls);
    finish_either();
    for (auto& [name, value] : management.headers) {
      // advanced.config may spread a policy over several lines.
      std::ranges::replace_if(value, [](unsigned char each) { return each < ' '; }, ' ');
    }
    management.http = draft_.management_tcp.limits;
    management.https = draft_.management_ssl.limits;
    finish_web(kManagement, draft_.management_tcp, draft_.management_ssl, management.tls,
               management.tcp, management.tls_listener);
    if (has(kEither) && draft_.management_listener_is_tls) finish_tls_listener();
    if (draft_.no_management) management.tcp.reset();
  }

  // `management.listener` without TLS is another name of `management.tcp`.
  void finish_either() {
    if (!has(kEither) || draft_.management_listener_is_tls) return;
    const WebDraft& either = draft_.management_listener;
    WebDraft& plain = draft_.management_tcp;
    if (either.ip) plain.ip = either.ip;
    if (either.port) plain.port = either.port;
    if (either.limits != HttpLimits()) plain.limits = either.limits;
    if (has(kEitherTls)) {
      warn(kEitherTls,
           "management.listener.ssl_opts has no effect without "
           "management.listener.ssl = true");
    }
  }

  // With TLS it has its own options, or else those of `management.ssl`, or else the certificate of
  // the broker, and then asks no client for one.
  void finish_tls_listener() {
    ManagementConfig& management = config_.management;
    const WebDraft& secure = draft_.management_ssl;
    if (management.tls_listener && has(kEitherTls)) {
      return fail(kEither, "management.listener.ssl_opts and management.ssl cannot both be set");
    }
    if (!management.tls_listener) finish_options_of_tls_listener();
    WebDraft& listener = draft_.management_listener;
    if (secure.port && listener.port && secure.port != listener.port) {
      return fail(kEither,
                  "management.listener.port and management.ssl.port differ, but the HTTP "
                  "API has only one listener with TLS");
    }
    if (!listener.port) listener.port = secure.port;
    if (!listener.ip) listener.ip = secure.ip;
    if (listener.limits == HttpLimits()) listener.limits = secure.limits;
    management.https = draft_.management_listener.limits;
    management.tls_listener =
        web_listener(kManagement.tls_name, draft_.management_listener, kManagement.plain_port);
    const WebDraft& plain = draft_.management_tcp;
    if (!plain.ip && !plain.port) management.tcp.reset();
  }

  void finish_options_of_tls_listener() {
    TlsConfig& tls = config_.management.tls;
    const bool own = has(kEitherTls);
    tls = finish_tls(std::move(draft_.management_listener_tls), kEitherTls);
    if (!own) {
      tls = config_.tls;
      tls.peers = {};
      tls.verify = TlsConfig::Verify::kNone;
      tls.fail_if_no_peer_certificate = false;
    }
    check_tls(tls, "management.listener.ssl", own ? kEitherTls : kBroker);
  }

  void finish_metrics() {
    ManagementConfig& management = config_.management;
    management.prometheus_tls = finish_tls(std::move(draft_.prometheus_tls), kPrometheus.tls);
    finish_web(kPrometheus, draft_.prometheus_tcp, draft_.prometheus_ssl, management.prometheus_tls,
               management.prometheus, management.prometheus_tls_listener);
    if (draft_.no_prometheus) management.prometheus.reset();
  }

  ConfigDraft draft_;
  Config& config_ = draft_.config;
  const Environment& environment_;
  LoadedConfig& loaded_;
};

}  // namespace

void finish_config(ConfigDraft&& draft, const Environment& environment, LoadedConfig& loaded) {
  Finish(std::move(draft), environment, loaded).run();
}

}  // namespace coney
