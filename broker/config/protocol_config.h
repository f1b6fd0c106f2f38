#pragma once
// The settings of AMQP 1.0, MQTT and STOMP. They are parts of Config, and follow the rules of
// config.h.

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
  bool implicit_connect = false;
  bool certificate_login = false;
  bool hides_server_info = false;
  std::uint32_t max_frame_size = 4 << 20;
  std::uint32_t max_frame_size_before_login = 64 << 10;
  std::chrono::milliseconds login_timeout{10'000};

  bool operator==(const StompConfig&) const = default;
};

}  // namespace coney
