// Keys of rabbitmq.conf (RabbitMQ 3.8 to 4.3 and the plugins that come with it) that mean nothing
// to Coney: a configuration that has them loads, with a warning for each. `$x` is one segment, a
// last `**` one or more. A key leaves this list when broker/config/keys/ gets a row for it.
#include "broker/config/config_key.h"

namespace coney {
namespace {

constexpr std::string_view kKnown[] = {
    // Network and TLS
    "num_acceptors.tcp",
    "num_acceptors.ssl",
    "listeners.startup_delay",
    "socket_writer.gc_threshold",
    "reverse_dns_lookups",
    "ranch_connection_max",
    "channel_tx_message_max",
    "msx_message_size",
    "tcp_listen_options",
    "tcp_listen_options.buffer",
    "tcp_listen_options.delay_send",
    "tcp_listen_options.dontroute",
    "tcp_listen_options.exit_on_close",
    "tcp_listen_options.fd",
    "tcp_listen_options.high_msgq_watermark",
    "tcp_listen_options.high_watermark",
    "tcp_listen_options.linger.on",
    "tcp_listen_options.linger.timeout",
    "tcp_listen_options.low_msgq_watermark",
    "tcp_listen_options.low_watermark",
    "tcp_listen_options.port",
    "tcp_listen_options.priority",
    "tcp_listen_options.send_timeout",
    "tcp_listen_options.send_timeout_close",
    "tcp_listen_options.tos",
    "ssl_allow_poodle_attack",
    "ssl_options",
    "ssl_options.bypass_pem_cache",
    "ssl_options.client_renegotiation",
    "ssl_options.dh",
    "ssl_options.dhfile",
    "ssl_options.honor_cipher_order",
    "ssl_options.honor_ecc_order",
    "ssl_options.log_alert",
    "ssl_options.log_level",
    "ssl_options.psk_identity",
    "ssl_options.reuse_sessions",
    "ssl_options.secure_renegotiate",

    // Access control
    "amqp1_0.**",

    // Definitions
    "definitions.skip_if_unchanged",
    "definitions.hashing.algorithm",
    "definitions.tls.**",
    "default_policies.operator.$id.classic_queues.ha_mode",
    "default_policies.operator.$id.classic_queues.ha_params",
    "default_policies.operator.$id.classic_queues.ha_sync_mode",

    // Limits, memory, statistics
    "vm_memory_high_watermark_paging_ratio",
    "vm_memory_calculation_strategy",
    "memory_monitor_interval",
    "collect_statistics",
    "collect_statistics_interval",
    "runtime_parameters.limits.$category",

    // Queues and storage
    "queue_index_embed_msgs_below",
    "message_store_shutdown_timeout",
    "classic_queue.default_version",
    "queue_types.**",
    "exchange_types.**",
    "consumer_disconnected_timeout",
    "quorum_queue.**",
    "raft.**",
    "stream.data_dir",
    "stream.read_ahead",
    "stream.read_ahead_limit",
    "stream.replication.**",
    "message_interceptors.**",
    "channel_interceptor.priorities.$name",
    "mirroring_sync_batch_size",
    "mirroring_sync_max_throughput",

    // Cluster
    "cluster_formation.**",
    "cluster_partition_handling",
    "cluster_partition_handling.pause_if_all_down.recover",
    "cluster_partition_handling.pause_if_all_down.nodes.$name",
    "cluster_keepalive_interval",
    "delegate_count",
    "inet_dist_listen_min",
    "inet_dist_listen_max",
    "distribution.listener.port_range.min",
    "distribution.listener.port_range.max",
    "metadata_store.**",
    "mnesia_table_loading_retry_limit",
    "mnesia_table_loading_retry_timeout",
    "prevent_startup_if_node_was_reset",
    "deprecated_features.permit.$name",

    // Runtime
    "background_gc_enabled",
    "background_gc_target_interval",
    "default_worker_pool_size",
    "erlang.**",
    "distributed_cookie",
    "credentials_obfuscation.**",
    "hipe_compile",
    "motd_file",
    "sysmon_handler.**",
    "vhost_restart_strategy",
    "amqp_client.ssl_options",
    "amqp_client.ssl_options.**",
    "amqp10_client.**",

    // Logging
    "log.summarize_process_state",
    "log.error_logger_format_depth",
    "log.console.use_colors",
    "log.console.color_esc_seqs.$level",
    "log.console.formatter.**",
    "log.file.formatter.**",
    "log.exchange",
    "log.exchange.level",
    "log.exchange.formatter",
    "log.exchange.formatter.**",
    "log.journald",
    "log.journald.level",
    "log.journald.fields",
    "log.syslog.**",
    "log.user.level",
    "log.prelaunch.level",
    "log.feature_flags.level",
    "log.osiris.level",
    "log.$category.file",
    "log.$category.rotation.date",
    "log.$category.rotation.size",
    "log.$category.rotation.count",
    "log.$category.rotation.compress",

    // Plugins
    "management.**",
    "management_agent.**",
    "prometheus.**",
    "http_dispatch.**",
    "mqtt.message_interceptors.$stage.$name.$key",
    "mqtt.num_acceptors.ssl",
    "mqtt.num_acceptors.tcp",
    "mqtt.retained_message_store_dets_sync_interval",
    "stomp.num_acceptors.ssl",
    "stomp.num_acceptors.tcp",
    "stream.num_acceptors.ssl",
    "stream.num_acceptors.tcp",
    "web_mqtt.cowboy_opts.$name",
    "web_mqtt.num_acceptors.ssl",
    "web_mqtt.num_acceptors.tcp",
    "web_mqtt.use_file_handle_cache",
    "web_mqtt_examples.**",
    "web_stomp.cowboy_opts.$name",
    "web_stomp.num_acceptors.ssl",
    "web_stomp.num_acceptors.tcp",
    "web_stomp.use_file_handle_cache",
    "web_stomp_examples.**",
    "auth_ldap.**",
    "auth_http.**",
    "auth_oauth2.**",
    "auth_cache.**",
    "auth_amqp.**",
    "auth_mechanism_ssl.**",
    "auth_internal_loopback.**",
    "aws.**",
    "trust_store.**",
    "shovel.**",
    "federation.**",
    "event_exchange.**",
    "event_exchange",
    "consistent_hash_exchange.**",
    "tracing.**",
    "trace_vhosts.**",
    "sharding.**",
    "delayed_message_exchange.**",
    "top.**",
    "oauth2_client.**",
};

// The listeners of a plugin have the same options as those of AMQP, under a prefix of their own.
constexpr std::pair<std::string_view, std::string_view> kRepeatedOptions[] = {
    {"tcp_listen_options", "mqtt.tcp_listen_options"},
    {"tcp_listen_options", "stomp.tcp_listen_options"},
    {"tcp_listen_options", "stream.tcp_listen_options"},
    {"ssl_options.", "web_mqtt.ssl."},
    {"ssl_options.", "web_stomp.ssl."}};

std::vector<std::string> repeated_options() {
  std::vector<std::string> keys;
  for (const auto& [prefix, own_prefix] : kRepeatedOptions) {
    for (const std::string_view key : kKnown) {
      if (key.starts_with(prefix))
        keys.push_back(std::string(own_prefix).append(key.substr(prefix.size())));
    }
  }
  return keys;
}

// RabbitMQ 4 has dropped these keys.
constexpr std::pair<std::string_view, std::string_view> kSuccessors[] = {
    {"amqp1_0.default_user",
     "; as in RabbitMQ 4, set anonymous_login_user and anonymous_login_pass"},
    {"amqp1_0.default_vhost", "; as in RabbitMQ 4, default_vhost applies"},
    {"amqp1_0.convert_",
     "; as in RabbitMQ 4, headers and application properties are always converted"}};

}  // namespace

std::span<const std::string_view> known_keys_without_effect() {
  static const std::vector<std::string> kRepeated = repeated_options();
  static const std::vector<std::string_view> kAll = [] {
    std::vector<std::string_view> all(std::begin(kKnown), std::end(kKnown));
    all.insert(all.end(), kRepeated.begin(), kRepeated.end());
    return all;
  }();
  return kAll;
}

std::string_view successor_of_key(std::string_view key) {
  for (const auto& [prefix, advice] : kSuccessors) {
    if (key.starts_with(prefix)) return advice;
  }
  return {};
}

}  // namespace coney
