#pragma once
// The settings of AMQP 1.0, MQTT, STOMP and the stream protocol. They are parts of Config, and
// follow the rules of config.h.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace coney {

// The keys of AMQP 1.0 have no common prefix.
struct Amqp10Config {
  std::uint32_t session_max = 64;           // For each connection; at most 65,535.
  std::uint32_t link_max = 256;             // For each session.
  std::uint32_t max_link_credit = 170;      // What a publisher is granted.
  std::uint32_t max_incoming_window = 400;  // Transfer frames.
  // The key `max_message_size` sets this too, but the default is that of RabbitMQ 4.
  std::uint32_t max_message_size = 16 << 20;
  bool permits_old_addresses = true;  // Those of RabbitMQ 3.
  // A body that is one string or binary value reaches other protocols without its encoding.
  bool unwraps_values = false;
  // SASL offers ANONYMOUS unless `auth_mechanisms` is set and leaves it out.
  bool offers_anonymous = true;

  bool operator==(const Amqp10Config&) const = default;
};

// `mqtt.*`
struct MqttConfig {
  // The part of a client certificate that must equal the client id.
  enum class ClientIdFrom : std::uint8_t { kNowhere, kDistinguishedName, kAlternativeName };

  bool is_on = false;  // The node has a listener for MQTT, with or without WebSockets.
  bool allow_anonymous = true;
  std::string vhost = "/";
  std::string exchange = "amq.topic";
  std::uint16_t prefetch = 10;
  bool has_quorum_sessions = false;                          // `durable_queue_type = quorum`
  std::optional<std::uint32_t> max_session_expiry = 86'400;  // Seconds; unset is no limit.
  std::uint32_t max_packet_size = 16 << 20;
  std::uint32_t max_packet_size_before_login = 64 << 10;
  std::uint16_t topic_alias_maximum = 16;
  // For clients without a login. If they are unset, the anonymous user applies.
  std::optional<std::string> default_user, default_password;
  std::uint32_t qos0_backlog = 200;  // `mailbox_soft_limit`; 0 is no limit.
  std::optional<std::uint64_t> max_connections;
  std::chrono::milliseconds login_timeout{10'000};
  bool disconnect_on_unauthorized = true;
  bool certificate_login = false;
  ClientIdFrom client_id_from = ClientIdFrom::kNowhere;
  std::string client_id_name_type = "dns";  // As Config::alternative_name_type.
  unsigned client_id_name_index = 0;
  bool ignores_colons_in_user = false;  // A user name never names a vhost.
  bool sparkplug = false;
  bool annotates_client_id = false;
  // `topic_matching = routing_key`: dots count as slashes and `*` as `+`, as in RabbitMQ.
  bool matches_routing_keys = false;
  std::uint64_t max_retained_messages = 100'000;  // In each vhost, as is the next limit.
  std::uint64_t max_retained_bytes = std::uint64_t{1} << 30;

  bool operator==(const MqttConfig&) const = default;
};

// `stomp.*`
struct StompConfig {
  // For clients without a login. If they are unset, the anonymous user applies.
  std::optional<std::string> default_user, default_password;
  std::string default_vhost = "/";
  std::string topic_exchange = "amq.topic";
  bool nack_requeues = true;
  bool has_trailing_line_feed = true;
  bool implicit_connect = false;
  bool certificate_login = false;
  bool hides_server_info = false;
  std::uint32_t max_frame_size = 4 << 20;
  std::uint32_t max_frame_size_before_login = 64 << 10;
  std::chrono::milliseconds login_timeout{10'000};

  bool operator==(const StompConfig&) const = default;
};

// `stream.*`
struct StreamConfig {
  // An empty host and the port 0 are not set. See shard/stream_addresses.h for their use.
  std::string advertised_host, advertised_tls_host;
  std::uint16_t advertised_port = 0, advertised_tls_port = 0;
  std::uint32_t frame_max = 1 << 20;          // Bytes, as offered in Tune; 0 is no limit.
  std::uint32_t initial_frame_max = 8 << 10;  // Bytes, until a login has succeeded; 0 is no limit.
  std::chrono::seconds heartbeat{60};         // As offered in Tune; zero is none.
  std::chrono::milliseconds handshake_step_timeout{10'000};  // Zero is no limit.
  // After the first time without an answer to a ConsumerUpdate, a consumer's group goes on without
  // it. After the second, its connection is closed. No key sets them.
  std::chrono::milliseconds hand_over_timeout{10'000}, request_timeout{60'000};
  // Each unconfirmed entry takes one of its connection's credits. A connection without credits is
  // not read until it has `credits_for_unblocking`, which is at most `initial_credits`.
  std::uint32_t initial_credits = 50'000;
  std::uint32_t credits_for_unblocking = 12'500;
  std::optional<std::uint64_t> max_connections;  // Of this node. Unset is no limit, as below.
  std::optional<std::uint64_t> max_super_stream_partitions = 1'000;
  std::uint32_t max_unpacked_batch_size = 64 << 20;  // Bytes of a sub-entry batch.
  // A client with a verified certificate is offered EXTERNAL, whatever `auth_mechanisms` says.
  bool certificate_login = false;

  bool operator==(const StreamConfig&) const = default;
};

}  // namespace coney
