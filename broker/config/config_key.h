#pragma once
// The configuration table: one row per key that Coney understands. The loader, `coney --help`,
// docs/configuration.md and whatever explains a setting later read these rows, so a new setting is
// a field in config.h and a row in keys/. Constant data; any thread.

#include <array>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config.h"
#include "broker/config/config_value.h"

namespace coney {

enum class Section : uint8_t {
  kListeners,
  kTls,
  kConnections,
  kAccess,
  kLogins,
  kDefinitions,
  kLimits,
  kQueues,
  kManagement,
  kLogging,
  kNode,
  kCluster,
  kShovels,
  kAmqp10,
  kMqtt,
  kStomp,
  kStream,
  kWebSockets,
  kRefused,
};
inline constexpr std::array<std::string_view, 19> kSectionNames = {"Listeners",
                                                                   "TLS",
                                                                   "Connections",
                                                                   "Access control",
                                                                   "Login backends",
                                                                   "Definitions at start",
                                                                   "Limits and alarms",
                                                                   "Queues",
                                                                   "Management",
                                                                   "Logging",
                                                                   "Node",
                                                                   "Cluster",
                                                                   "Shovels and events",
                                                                   "AMQP 1.0",
                                                                   "MQTT",
                                                                   "STOMP",
                                                                   "Stream protocol",
                                                                   "WebSockets",
                                                                   "Not supported and refused"};

// Orders "1", "2", "10" by number and other names by text, numbers first.
struct ByPosition {
  bool operator()(const std::string& left, const std::string& right) const;
};
template <typename T>
using Numbered = std::map<std::string, T, ByPosition>;

// What the keys of one TLS listener say.
struct TlsDraft {
  struct CrlSource {
    std::string kind, path;
    std::chrono::milliseconds timeout{5000};
  };
  TlsConfig config;
  Numbered<std::string> versions;
  Numbered<std::string> ciphers;
  Numbered<CrlSource> crl_sources{};
};

// What the keys of one HTTP listener say.
struct WebDraft {
  std::optional<std::string> ip;
  std::optional<std::uint16_t> port;
  HttpLimits limits;
};

// What the keys of the listeners of MQTT, STOMP or the stream protocol say.
struct ProtocolDraft {
  ProtocolListeners config;
  std::optional<bool> is_enabled;  // If it is unset, `enabled_plugins` decides.
  Numbered<Listener> tcp, tls;
  bool no_tcp = false, no_tls = false;
};

// What the keys `web_mqtt.*` or `web_stomp.*` say.
struct WebSocketDraft {
  struct Place {
    std::optional<std::string> ip;
    std::optional<std::uint16_t> port;
    bool is_off = false;
  };
  WebSocketListeners config;
  std::optional<bool> is_enabled;  // As in ProtocolDraft.
  Place tcp, tls;
  Numbered<std::string> origins;
  bool allows_all_origins = false;
};

// The values of keys/login_keys.cc, by the segments of their keys.
using LoginSettings = std::map<std::vector<std::string>, Value>;

// The configuration while it is being put together: what several keys say about one field waits
// here until finish_config() (config_finish.h) has seen all of them.
struct ConfigDraft {
  Config config;
  std::string key;  // The key that is being set.
  bool no_tcp_listeners = false;
  bool no_tls_listeners = false;
  Numbered<Listener> tcp_listeners;
  Numbered<Listener> tls_listeners;
  TlsDraft tls;
  ProtocolDraft mqtt, stomp, stream;
  WebSocketDraft web_mqtt, web_stomp;
  TlsDraft web_mqtt_tls, web_stomp_tls;
  Numbered<std::string> auth_mechanisms;
  bool no_loopback_users = false;
  std::map<std::string, bool> loopback_users;
  std::map<std::string, bool> user_tags;
  LoginSettings login_settings;
  std::map<std::string, erlang::Term> advanced_queries;  // See LdapConfig::queries.
  ResourceLimit memory_high_watermark;
  ResourceLimit disk_free_limit;
  std::string log_dir;
  std::string log_rotation_date, password_hashing;
  TlsDraft syslog_tls{.config = {.verify = TlsConfig::Verify::kPeer}};
  // The HTTP API: `management.tcp`, `.ssl`, and `.listener`, which is either of them.
  WebDraft management_tcp, management_ssl, management_listener;
  TlsDraft management_tls, management_listener_tls;
  bool management_listener_is_tls = false;
  bool no_management = false;
  WebDraft prometheus_tcp, prometheus_ssl;
  TlsDraft prometheus_tls;
  bool no_prometheus = false;
  Numbered<std::string> cors_origins;
  Numbered<std::string> cluster_nodes;
  std::string node_finder;  // classic_config when not set
  std::uint32_t first_ordinal = 0;
  TlsDraft cluster_tls;
  std::string asks_for_link_tls;  // See ConfFile.
  /** RabbitMQ 3's `mqtt.subscription_ttl` as it was written. The newer key overrides it. */
  std::optional<std::string> mqtt_subscription_ttl;
  bool imports_by_https = false;
  TlsDraft definitions_tls{.config = {.verify = TlsConfig::Verify::kPeer}};
  std::map<std::string, amqp::Table> advanced_shovels;
  Numbered<std::string> client_tls_versions;
};

struct ConfigKey {
  std::string_view key;  // a segment `$name` stands for any one segment
  Section section = Section::kNode;
  ValueRules value = {};
  std::string_view fallback = {};  // the default as it would be written; empty: not set
  std::string_view help = {};
  // For a key of which only values that change nothing are accepted: why not others, a sentence.
  std::string_view refusal = {};
  bool secret = false;      // its value is never repeated in a message
  bool coneys_own = false;  // not a key of RabbitMQ
  // `name` is what `$name` stood for. REQUIRES: the value was parsed by the row's rules.
  void (*set)(ConfigDraft& draft, const std::string& name, const Value& value) = nullptr;
};

// All rows, grouped by section.
std::span<const ConfigKey> config_keys();

// Keys of RabbitMQ that Coney accepts without effect; `$x` is one segment, a last `**` any number.
std::span<const std::string_view> known_keys_without_effect();

// Advice to follow the warning about a key without effect, such as "; set default_vhost instead".
// It is empty for most keys.
std::string_view successor_of_key(std::string_view key);

// The segments of a key; `\.` is a dot inside of a segment.
std::vector<std::string> split_key(std::string_view key);
std::string escape_segment(std::string_view segment);

struct KeyMatch {
  const ConfigKey* row = nullptr;  // null: known, without effect
  std::string key;                 // in the file's form, dots in names escaped
  std::string name;                // what `$name` stood for, unescaped
};

// An exact row wins over one with `$name`, any row over a known key without effect.
// No value: nobody knows this key.
std::optional<KeyMatch> find_key(std::string_view key);

// The same for "CONEY_FRAME_MAX"-like names without the prefix: "FRAME_MAX". Names that stand for
// `$name` come out in lower case. Several: the name fits more than one key equally well.
std::vector<KeyMatch> find_environment_key(std::string_view name);

// The known key that looks most like this one, empty when none is near.
std::string_view similar_key(std::string_view key);

}  // namespace coney
