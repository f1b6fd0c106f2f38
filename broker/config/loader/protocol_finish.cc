#include "broker/config/loader/protocol_finish.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "broker/config/loader/tls_faults.h"
#include "broker/config/plugin_list.h"

namespace coney {
namespace {

struct ProtocolKeys {
  std::string_view name;      // The first segment of its keys, and the end of its plugin's name.
  std::string_view protocol;  // The first segment of the keys that also apply over WebSockets.
  std::uint16_t port, tls_port;
};

// Docker's names may have underscores. A name that ends in a number is a mistyped address.
bool looks_like_host_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  const std::string_view last_label = host.substr(host.rfind('.') + 1);
  return std::ranges::all_of(host, is_allowed) && !host.starts_with('.') && !host.contains("..") &&
         last_label.find_first_not_of("0123456789") != std::string_view::npos;
}

// Is empty if clients may be able to connect to the host.
std::string_view fault_of_advertised(const std::string& host) {
  std::array<unsigned char, 16> address{};
  if (inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
      inet_pton(AF_INET6, host.c_str(), address.data()) == 1)
    return address == decltype(address){} ? "stands for all addresses" : "";
  return host.empty() || looks_like_host_name(host) ? "" : "is neither a host name nor an address";
}

class ProtocolFinish {
 public:
  ProtocolFinish(const ProtocolSettings& settings, LoadedConfig& loaded)
      : settings_(settings), loaded_(loaded) {}

  void run() {
    Config& config = loaded_.config;
    config.mqtt_listeners = listeners_of({"mqtt", "mqtt", 1883, 8883}, settings_.mqtt);
    config.stomp_listeners = listeners_of({"stomp", "stomp", 61613, 61614}, settings_.stomp);
    config.stream_listeners = listeners_of({"stream", "stream", 5552, 5551}, settings_.stream);
    config.web_mqtt = listeners_of({"web_mqtt", "mqtt", 15675, 15676}, settings_.web_mqtt,
                                   config.web_mqtt.tls_options);
    config.web_stomp = listeners_of({"web_stomp", "stomp", 15674, 15673}, settings_.web_stomp,
                                    config.web_stomp.tls_options);
    config.mqtt.is_on = !config.mqtt_listeners.empty() || !config.web_mqtt.empty();
    if (retains_nothing()) config.mqtt.max_retained_messages = 0;
    config.stream.credits_for_unblocking =
        std::clamp(config.stream.credits_for_unblocking, 1U, config.stream.initial_credits);
    check_advertised("stream.advertised_host", config.stream.advertised_host);
    check_advertised("stream.advertised_tls_host", config.stream.advertised_tls_host);
    check_stream_frame_max(config.stream.frame_max);
  }

 private:
  void warn_of(std::string_view key, std::string_view fault) {
    const auto& all = loaded_.settings;
    const auto setting = std::ranges::find(all.rbegin(), all.rend(), key, &AppliedSetting::key);
    loaded_.warnings.push_back(
        {setting == all.rend() ? "" : setting->where, fmt::format("{}: {}", key, fault)});
  }

  void check_advertised(std::string_view key, const std::string& host) {
    if (const std::string_view fault = fault_of_advertised(host); !fault.empty())
      warn_of(key, fmt::format("the value {}, so clients cannot connect to it", fault));
  }

  // A Subscribe with the longest names of a stream, a group and a super stream needs about 900.
  void check_stream_frame_max(std::uint32_t bytes) {
    if (bytes != 0 && bytes < 1024)
      warn_of("stream.frame_max", "with less than 1024 bytes, ordinary commands may be refused");
  }

  bool retains_nothing() const {
    const auto& all = loaded_.settings;
    const auto store = std::find_if(all.rbegin(), all.rend(), [](const AppliedSetting& each) {
      return each.key == "mqtt.retained_message_store";
    });
    return store != all.rend() && store->value.ends_with("noop");
  }

  bool has_plugin(const ProtocolKeys& keys) const {
    const PluginList list{loaded_.config.enabled_plugins};
    return list.state_of(fmt::format("rabbitmq_{}", keys.name)) != PluginState::kNotEnabled;
  }

  void warn_closed(std::string_view listeners, std::string_view reason) {
    loaded_.warnings.push_back(
        {"", fmt::format("the listeners of {} stay closed: {}", listeners, reason)});
  }

  // A fault also counts if no listener is left, because it may be in the key of the only one.
  bool reports_fault(const ProtocolKeys& keys, bool is_wanted) {
    for (const std::string& key : settings_.faulty_keys) {
      const std::string first = split_key(key).front();
      if (first != keys.name && first != keys.protocol) continue;
      if (is_wanted) warn_closed(keys.name, fmt::format("the value of {} cannot be used", key));
      return true;
    }
    return false;
  }

  bool reports_tls_fault(const std::string& listeners, const TlsConfig& tls,
                         std::string_view prefix) {
    std::vector<KeyFault> faults = tls_faults(tls, listeners, prefix);
    if (loaded_.config.enabled_plugins.contains("rabbitmq_trust_store") &&
        loaded_.config.tls.peers.trust_directory.empty()) {
      faults.push_back({listeners, "the plugin rabbitmq_trust_store needs trust_store.directory"});
    }
    for (const KeyFault& fault : faults) warn_closed(listeners, fault.message);
    return !faults.empty();
  }

  static std::vector<Listener> named(const Numbered<Listener>& listeners) {
    std::vector<Listener> list;
    for (const auto& [name, listener] : listeners)
      list.push_back({name, listener.host, listener.port});
    return list;
  }

  ProtocolListeners listeners_of(const ProtocolKeys& keys, const ProtocolDraft& draft) {
    if (draft.is_enabled == false) return draft.config;
    ProtocolListeners listeners = draft.config;
    if (!draft.no_tcp) listeners.tcp = named(draft.tcp);
    if (!draft.no_tcp && draft.tcp.empty() && draft.is_enabled.value_or(has_plugin(keys))) {
      listeners.tcp = {{"default", "", keys.port}};
    }
    if (!draft.no_tls) listeners.tls = named(draft.tls);
    if (reports_fault(keys, !listeners.empty())) return draft.config;
    const std::string tls_key = fmt::format("{}.listeners.ssl", keys.name);
    if (!listeners.tls.empty() && reports_tls_fault(tls_key, loaded_.config.tls, "ssl_options.")) {
      listeners.tls.clear();
    }
    return listeners;
  }

  static std::optional<Listener> listener_at(const WebSocketDraft::Place& place, bool by_default,
                                             std::uint16_t usual_port) {
    if (place.is_off || !(place.ip || place.port || by_default)) return std::nullopt;
    return Listener{"default", place.ip.value_or(""), place.port.value_or(usual_port)};
  }

  WebSocketListeners listeners_of(const ProtocolKeys& keys, const WebSocketDraft& draft,
                                  const TlsConfig& tls) {
    if (draft.is_enabled == false) return draft.config;
    const bool is_enabled = draft.is_enabled.value_or(has_plugin(keys));
    WebSocketListeners listeners = draft.config;
    listeners.tcp = listener_at(draft.tcp, is_enabled, keys.port);
    listeners.tls =
        listener_at(draft.tls, is_enabled && !tls.certificate_file.empty(), keys.tls_port);
    listeners.tls_options = tls;
    for (const auto& [name, origin] : draft.origins) {
      if (!draft.allows_all_origins) listeners.origins.push_back(origin);
    }
    if (reports_fault(keys, !listeners.empty())) return draft.config;
    const std::string tls_key = fmt::format("{}.ssl", keys.name);
    if (listeners.tls && reports_tls_fault(tls_key, tls, tls_key + ".")) listeners.tls.reset();
    return listeners;
  }

  const ProtocolSettings& settings_;
  LoadedConfig& loaded_;
};

}  // namespace

void finish_protocols(const ProtocolSettings& settings, LoadedConfig& loaded) {
  ProtocolFinish(settings, loaded).run();
}

}  // namespace coney
