#include "broker/config/known_plugins.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/config/config.h"

namespace coney {
namespace {

KnownPlugin plugin_named(std::string_view name) {
  const auto plugins = known_plugins();
  const auto found = std::ranges::find(plugins, name, &KnownPlugin::name);
  return found == plugins.end() ? KnownPlugin{name} : *found;
}

}  // namespace

std::span<const KnownPlugin> known_plugins() {
  using enum PluginSupport;
  static constexpr KnownPlugin kPlugins[] = {
      {"rabbitmq_amqp1_0", kBuiltIn},
      {"rabbitmq_auth_backend_cache", kBuiltIn},
      {"rabbitmq_auth_backend_http", kBuiltIn},
      {"rabbitmq_auth_backend_internal_loopback", kMissing},
      {"rabbitmq_auth_backend_ldap", kBuiltIn},
      {"rabbitmq_auth_backend_oauth2", kBuiltIn},
      {"rabbitmq_auth_mechanism_ssl", kBuiltIn},
      {"rabbitmq_consistent_hash_exchange", kBuiltIn},
      {"rabbitmq_delayed_message_exchange", kBuiltIn},
      {"rabbitmq_event_exchange", kSelectsBehaviour},
      {"rabbitmq_exchange_federation", kBuiltIn, {"rabbitmq_federation_common"}},
      {"rabbitmq_federation",
       kBuiltIn,
       {"rabbitmq_exchange_federation", "rabbitmq_queue_federation"}},
      {"rabbitmq_federation_common", kBuiltIn},
      {"rabbitmq_federation_management", kBuiltIn, {"rabbitmq_federation", "rabbitmq_management"}},
      {"rabbitmq_federation_prometheus",
       kOnlyObserves,
       {"rabbitmq_federation", "rabbitmq_prometheus"}},
      {"rabbitmq_jms_topic_exchange", kMissing},
      {"rabbitmq_management", kBuiltIn, {"rabbitmq_management_agent"}},
      {"rabbitmq_management_agent", kBuiltIn, {"rabbitmq_web_dispatch"}},
      {"rabbitmq_message_deduplication", kSelectsBehaviour},
      {"rabbitmq_mqtt", kOpensListeners},
      {"rabbitmq_peer_discovery_aws", kMissing, {"rabbitmq_peer_discovery_common"}},
      {"rabbitmq_peer_discovery_common", kBuiltIn},
      {"rabbitmq_peer_discovery_consul", kMissing, {"rabbitmq_peer_discovery_common"}},
      {"rabbitmq_peer_discovery_etcd", kMissing, {"rabbitmq_peer_discovery_common"}},
      {"rabbitmq_peer_discovery_k8s", kBuiltIn, {"rabbitmq_peer_discovery_common"}},
      {"rabbitmq_prometheus", kBuiltIn, {"rabbitmq_management_agent"}},
      {"rabbitmq_queue_federation", kBuiltIn, {"rabbitmq_federation_common"}},
      {"rabbitmq_random_exchange", kBuiltIn},
      {"rabbitmq_recent_history_exchange", kBuiltIn},
      {"rabbitmq_sharding", kMissing},
      {"rabbitmq_shovel", kBuiltIn},
      {"rabbitmq_shovel_management", kBuiltIn, {"rabbitmq_management", "rabbitmq_shovel"}},
      {"rabbitmq_shovel_prometheus", kOnlyObserves, {"rabbitmq_prometheus", "rabbitmq_shovel"}},
      {"rabbitmq_stomp", kOpensListeners},
      {"rabbitmq_stream", kOpensListeners},
      {"rabbitmq_stream_management", kOpensListeners, {"rabbitmq_management", "rabbitmq_stream"}},
      {"rabbitmq_top", kOnlyObserves, {"rabbitmq_management"}},
      {"rabbitmq_tracing", kOnlyObserves, {"rabbitmq_management"}},
      {"rabbitmq_trust_store", kBuiltIn},
      {"rabbitmq_web_dispatch", kBuiltIn},
      {"rabbitmq_web_mqtt", kOpensListeners, {"rabbitmq_mqtt"}},
      {"rabbitmq_web_mqtt_examples", kMissing, {"rabbitmq_web_dispatch", "rabbitmq_web_mqtt"}},
      {"rabbitmq_web_stomp", kOpensListeners, {"rabbitmq_stomp"}},
      {"rabbitmq_web_stomp_examples", kMissing, {"rabbitmq_web_dispatch", "rabbitmq_web_stomp"}},
  };
  return kPlugins;
}

PluginSupport support_of_plugin(std::string_view name) {
  return plugin_named(name).support;
}

bool is_built_in_plugin(std::string_view name) {
  const PluginSupport support = support_of_plugin(name);
  return support != PluginSupport::kMissing && support != PluginSupport::kOnlyObserves;
}

bool plugin_runs(std::string_view name, const Config& config) {
  if (name == "rabbitmq_mqtt") return config.mqtt.is_on;
  if (name == "rabbitmq_stomp") return !config.stomp_listeners.empty() || !config.web_stomp.empty();
  if (name == "rabbitmq_stream" || name == "rabbitmq_stream_management")
    return !config.stream_listeners.empty();
  if (name == "rabbitmq_web_mqtt") return !config.web_mqtt.empty();
  if (name == "rabbitmq_web_stomp") return !config.web_stomp.empty();
  return is_built_in_plugin(name);
}

bool plugin_depends_on(std::string_view name, std::string_view dependency) {
  return std::ranges::any_of(plugin_named(name).dependencies, [&](std::string_view direct) {
    return !direct.empty() && (direct == dependency || plugin_depends_on(direct, dependency));
  });
}

std::string missing_plugin_warning(std::string_view name) {
  const bool only_observes = support_of_plugin(name) == PluginSupport::kOnlyObserves;
  return fmt::format("Coney does not have the plugin {}, and runs without its {}", name,
                     only_observes ? "pages and metrics" : "features");
}

}  // namespace coney
