#pragma once
// Decides which listeners of MQTT, STOMP and the stream protocol a node opens. Releases before
// 0.4.0 ignored the keys of these protocols, so a fault in them must not keep a node from starting.
// It keeps the protocol's listeners closed instead, with a warning. Called once, before threads.

#include <string>
#include <vector>

#include "broker/config/config_key.h"
#include "broker/config/loader/config_loader.h"

namespace coney {

struct ProtocolSettings {
  ProtocolDraft mqtt, stomp, stream;
  WebSocketDraft web_mqtt, web_stomp;
  std::vector<std::string> faulty_keys{};  // Their values have been refused.
};

// REQUIRES: `loaded` has its TLS options and its enabled plugins.
void finish_protocols(const ProtocolSettings& settings, LoadedConfig& loaded);

}  // namespace coney
