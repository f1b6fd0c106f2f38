#include "mgmt-ui/views/services/listener_names.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>

namespace coney::management {
namespace {

struct PluginListener {
  std::string_view plain, tls;
  std::array<std::string_view, 5> spellings;  // Without punctuation.
};
constexpr PluginListener kPluginListeners[] = {
    {"amqp", "amqp/ssl", {"amqp10"}},
    {"mqtt", "mqtt/ssl", {"mqtt", "mqtt31", "mqtt311", "mqtt5", "mqtt50"}},
    {"stomp", "stomp/ssl", {"stomp", "stomp10", "stomp11", "stomp12"}},
    {"stream", "stream/ssl", {"stream"}},
    {"http/web-mqtt", "https/web-mqtt", {"webmqtt"}},
    {"http/web-stomp", "https/web-stomp", {"webstomp"}}};

std::string letters_and_digits(std::string_view text) {
  std::string kept;
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    if (std::isalnum(byte) != 0) kept += static_cast<char>(std::tolower(byte));
  }
  return kept;
}

}  // namespace

std::string_view plugin_listener_named(std::string_view given) {
  const std::string word = letters_and_digits(given);
  for (const PluginListener& listener : kPluginListeners) {
    for (const std::string_view spelling : listener.spellings) {
      if (spelling.empty() || !word.starts_with(spelling)) continue;
      const std::string_view rest = std::string_view(word).substr(spelling.size());
      if (rest.empty()) return listener.plain;
      if (rest == "s" || rest == "ssl" || rest == "tls") return listener.tls;
    }
  }
  return given;
}

// The links between nodes are listed only if they have TLS.
bool is_tls_listener(std::string_view protocol) {
  return protocol.starts_with("https") || protocol.ends_with("/ssl") || protocol == "clustering";
}

bool is_client_listener(std::string_view protocol) {
  return protocol.starts_with("amqp") ||
         std::ranges::any_of(kPluginListeners, [protocol](const PluginListener& listener) {
           return protocol == listener.plain || protocol == listener.tls;
         });
}

}  // namespace coney::management
