#pragma once
// What the clients of AMQP 1.0, of the stream protocol and of each version of MQTT have done, for
// the metrics that name a protocol. All numbers only grow. Used by the management's thread.

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "mgmt-ui/views/stats/counts.h"

namespace coney::management {

using DeliveriesByType = std::map<std::string, MessageCounts, std::less<>>;  // By shown_type().

struct ProtocolSums {
  MessageCounts counts{};
  std::uint64_t routed = 0;
  DeliveriesByType deliveries;
};

struct MqttSums {
  std::array<ProtocolSums, kMqttVersions> versions;  // By mqtt_version_index().
  std::uint64_t qos0_dropped = 0;
};

}  // namespace coney::management
