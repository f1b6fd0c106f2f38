#include "broker/server/listener_plan.h"

#include <algorithm>

#include "broker/base/websocket/websocket_transport.h"
#include "broker/protocols/amqp091/make_connection.h"
#include "broker/protocols/mqtt/make_mqtt_connection.h"
#include "broker/protocols/stomp/make_stomp_connection.h"
#include "broker/protocols/stream/make_stream_connection.h"

namespace coney {
namespace {

WebSocketOptions websocket_options(const WebSocketListeners& config) {
  return {.path = config.path,
          .origins = config.origins,
          .hsts_policy = config.hsts_policy,
          .compresses = config.compresses,
          .takes_http_login = config.takes_http_login,
          .max_message_size = config.max_frame_size.value_or(UINT64_MAX),
          .max_connections = config.max_connections.value_or(UINT64_MAX),
          .idle_timeout = config.idle_timeout};
}

WebSocketOptions web_mqtt_options(const WebSocketListeners& config) {
  WebSocketOptions options = websocket_options(config);
  options.subprotocols = {"mqtt", "mqttv3.1"};
  options.needs_subprotocol = true;
  return options;
}

WebSocketOptions web_stomp_options(const WebSocketListeners& config) {
  using enum websocket::Messages;
  WebSocketOptions options = websocket_options(config);
  options.subprotocols = {"v12.stomp", "v11.stomp", "v10.stomp"};
  options.messages = config.sends_only_binary ? kBinaryStomp : kTextStomp;
  return options;
}

class ListenerPlan {
 public:
  explicit ListenerPlan(const Config& config) : config_(config) {}

  void add_amqp() {
    for (const Listener& listener : config_.tcp_listeners) {
      planned.push_back({listener, "listeners.tcp", "amqp", config_.tcp_listen, nullptr,
                         config_.proxy_protocol, make_connection});
    }
    for (const Listener& listener : config_.tls_listeners) {
      planned.push_back({listener, "listeners.ssl", "amqp/ssl", config_.tcp_listen, &config_.tls,
                         config_.proxy_protocol, make_connection});
    }
  }

  void add(const std::string& protocol, const ProtocolListeners& config, const MakeClient& make) {
    for (const Listener& listener : config.tcp) {
      planned.push_back({listener, protocol + ".listeners.tcp", protocol, config.sockets, nullptr,
                         config.proxy_protocol, make});
    }
    for (const Listener& listener : config.tls) {
      planned.push_back({listener, protocol + ".listeners.ssl", protocol + "/ssl", config.sockets,
                         &config_.tls, config.proxy_protocol, make});
    }
  }

  void add_web(const std::string& protocol, const WebSocketListeners& config,
               WebSocketOptions options, const MakeClient& make) {
    const auto site = std::make_shared<WebSocketSite>(std::move(options));
    const WrapTransport wrap = [site](std::unique_ptr<Transport> below) {
      return std::make_unique<WebSocketTransport>(std::move(below), site);
    };
    if (config.tcp) {
      planned.push_back({*config.tcp,
                         "web_" + protocol + ".tcp",
                         "http/web-" + protocol,
                         {.backlog = config.tcp_backlog},
                         nullptr,
                         config.proxy_protocol,
                         make,
                         wrap});
    }
    if (config.tls) {
      planned.push_back({*config.tls,
                         "web_" + protocol + ".ssl",
                         "https/web-" + protocol,
                         {.backlog = config.tls_backlog},
                         &config.tls_options,
                         config.proxy_protocol,
                         make,
                         wrap});
    }
  }

  std::vector<PlannedListener> planned;

 private:
  const Config& config_;
};

// A listener on one address cannot be reached under a name that leads to another address.
std::string host_of_listener(const Config& config, const Endpoint& endpoint) {
  const bool has_one_address =
      endpoint.address &&
      std::ranges::any_of(endpoint.address->bytes(), [](std::uint8_t byte) { return byte != 0; });
  if (has_one_address) return endpoint.address->host();
  return config.node_name.substr(config.node_name.find('@') + 1);
}

// Of several listeners, one that other machines can reach is preferred.
std::optional<StreamAddress> advertised_address(const Config& config,
                                                const std::vector<ListenerContext>& listeners,
                                                bool is_tls) {
  const Endpoint* chosen = nullptr;
  for (const ListenerContext& listener : listeners) {
    if (listener.protocol != (is_tls ? "stream/ssl" : "stream")) continue;
    if (!chosen || (chosen->address && chosen->address->is_loopback())) chosen = &listener.endpoint;
  }
  if (!chosen) return std::nullopt;
  return configured_address(config.stream, is_tls,
                            {host_of_listener(config, *chosen), chosen->port});
}

}  // namespace

AdvertisedAddresses advertised_addresses(const Config& config,
                                         const std::vector<ListenerContext>& listeners) {
  return {advertised_address(config, listeners, false),
          advertised_address(config, listeners, true)};
}

std::vector<PlannedListener> plan_listeners(const Config& config) {
  ListenerPlan plan(config);
  plan.add_amqp();
  plan.add("mqtt", config.mqtt_listeners, make_mqtt_connection);
  plan.add("stomp", config.stomp_listeners, make_stomp_connection);
  plan.add_web("mqtt", config.web_mqtt, web_mqtt_options(config.web_mqtt), make_mqtt_connection);
  plan.add_web("stomp", config.web_stomp, web_stomp_options(config.web_stomp),
               make_stomp_connection);
  plan.add("stream", config.stream_listeners, make_stream_connection);
  return std::move(plan.planned);
}

}  // namespace coney
