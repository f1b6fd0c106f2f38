#include "tests/sim/cluster/protocols/protocol_options.h"

#include <algorithm>
#include <map>
#include <stdexcept>

#include "broker/config/keys/keys.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {
namespace {

// Keys with these words concern sockets, certificates, or names that the clients rely on.
constexpr std::string_view kFixedOptions[] = {"listen",   "proxy_protocol", "ssl_",    "advertised",
                                              "default_", "vhost",          "exchange"};

// A key without values is set elsewhere, or would take away what the clients check.
const std::vector<std::string_view>& values_of_option(std::string_view key) {
  static const std::map<std::string_view, std::vector<std::string_view>> kTable = {
      {"amqp10.unwrap_values", {}},
      {"deprecated_features.permit.amqp_address_v1", {"false"}},
      {"link_max_per_session", {"100"}},
      {"max_incoming_window", {"20", "10000"}},
      {"max_link_credit", {"20", "10000"}},
      {"session_max_per_connection", {"8"}},
      {"mqtt.allow_anonymous", {"false"}},
      {"mqtt.disconnect_on_unauthorized", {"false"}},
      {"mqtt.durable_queue_type", {}},
      {"mqtt.enabled", {}},
      {"mqtt.ignore_colons_in_username", {"true"}},
      {"mqtt.login_timeout", {"30000"}},
      {"mqtt.mailbox_soft_limit", {"0", "50"}},
      {"mqtt.max_connections", {"1000"}},
      {"mqtt.max_packet_size_authenticated", {"8000000"}},
      {"mqtt.max_packet_size_unauthenticated", {"2000"}},
      {"mqtt.max_session_expiry_interval_seconds", {"infinity", "100000"}},
      {"mqtt.message_interceptors.incoming.set_client_id_annotation.enabled", {"true"}},
      {"mqtt.prefetch", {"2", "5"}},
      {"mqtt.retained_message_store", {}},
      {"mqtt.retained_message_store.max_messages", {"20000"}},
      {"mqtt.retained_message_store.max_size_bytes", {"20000000"}},
      {"mqtt.sparkplug", {"true"}},
      {"mqtt.subscription_ttl", {}},
      {"mqtt.topic_alias_maximum", {"0", "1"}},
      {"mqtt.topic_matching", {"routing_key"}},
      {"stomp.enabled", {}},
      {"stomp.hide_server_info", {"true"}},
      {"stomp.implicit_connect", {"true"}},
      {"stomp.login_timeout", {"0"}},
      {"stomp.max_frame_size", {"8000000"}},
      {"stomp.max_frame_size_unauthenticated", {"2000"}},
      {"stomp.trailing_lf", {"false"}},
      {"stream.connection_negotiation_step_timeout", {"0"}},
      {"stream.credits_required_for_unblocking", {"1", "20"}},
      {"stream.enabled", {}},
      {"stream.frame_max", {"2000000"}},
      {"stream.heartbeat", {"0"}},
      {"stream.initial_credits", {"10", "100"}},
      {"stream.initial_frame_max", {"0", "2000"}},
      {"stream.max_connections", {"1000"}},
      {"stream.max_super_stream_partitions", {"5"}},
      {"stream.max_uncompressed_sub_entry_batch_size", {"100000"}},
  };
  const auto found = kTable.find(key);
  if (found != kTable.end()) return found->second;
  throw std::invalid_argument(fmt::format("protocol_options.cc has no values for {}", key));
}

}  // namespace

std::string draw_protocol_options(Dice& dice) {
  const unsigned percent = pick(dice, {0U, 15U, 50U});
  std::string lines;
  for (const auto table : {amqp10_keys(), mqtt_keys(), stomp_keys(), stream_keys()}) {
    for (const ConfigKey& row : table) {
      const auto is_in_key = [&row](std::string_view word) {
        return row.key.find(word) != std::string_view::npos;
      };
      if (std::ranges::any_of(kFixedOptions, is_in_key)) continue;
      const auto& values = values_of_option(row.key);
      if (!values.empty() && dice.percent(percent))
        lines += fmt::format("{} = {}\n", row.key, pick(dice, values));
    }
  }
  return lines;
}

}  // namespace coney::sim::cluster
