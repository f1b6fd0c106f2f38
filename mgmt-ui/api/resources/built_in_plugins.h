#pragma once
// What RabbitMQ has as plugins and Coney has built in, or does not have.

#include <span>
#include <string_view>

namespace coney::management {

struct KnownPlugin {
  std::string_view name;
  bool built_in = false;
  bool selects_behaviour = false;  // See Config::enabled_plugins.
};

// By name.
inline std::span<const KnownPlugin> known_plugins() {
  static constexpr KnownPlugin kPlugins[] = {{"rabbitmq_amqp1_0"},
                                             {"rabbitmq_auth_backend_cache", true},
                                             {"rabbitmq_auth_backend_http", true},
                                             {"rabbitmq_auth_backend_ldap", true},
                                             {"rabbitmq_auth_backend_oauth2", true},
                                             {"rabbitmq_auth_mechanism_ssl", true},
                                             {"rabbitmq_consistent_hash_exchange", true},
                                             {"rabbitmq_delayed_message_exchange", true},
                                             {"rabbitmq_event_exchange", true, true},
                                             {"rabbitmq_federation", true},
                                             {"rabbitmq_federation_management", true},
                                             {"rabbitmq_management", true},
                                             {"rabbitmq_management_agent", true},
                                             {"rabbitmq_message_deduplication", true, true},
                                             {"rabbitmq_mqtt"},
                                             {"rabbitmq_peer_discovery_common", true},
                                             {"rabbitmq_peer_discovery_k8s", true},
                                             {"rabbitmq_prometheus", true},
                                             {"rabbitmq_random_exchange", true},
                                             {"rabbitmq_recent_history_exchange", true},
                                             {"rabbitmq_sharding"},
                                             {"rabbitmq_shovel", true},
                                             {"rabbitmq_shovel_management", true},
                                             {"rabbitmq_stomp"},
                                             {"rabbitmq_stream"},
                                             {"rabbitmq_web_dispatch", true}};
  return kPlugins;
}

}  // namespace coney::management
