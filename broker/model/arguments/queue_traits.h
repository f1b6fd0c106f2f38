#pragma once
// The table of what protocols ask of their own queues, beyond arguments. A queue's name selects its
// traits, as in RabbitMQ, so they also hold for imported queues. Pure.

#include <string_view>

#include "persistence/definitions/records.h"

namespace coney {

struct QueueTraits {
  // Its bindings also match the path of a message; see RoutedMessage::path.
  bool takes_paths = false;
  // Its consumers are told how long a message has left.
  bool tells_expiry = false;
  // Without a length limit of its own, it has that of Topology::set_short_backlog().
  bool has_short_backlog = false;
  // A publisher can be this far ahead even of a consumer that reads at full speed.
  static constexpr std::uint64_t kBurstBytes = std::uint64_t{4} << 20;
  bool is_exported = true;
};

inline constexpr std::string_view kMqttSubscriptionPrefix = "mqtt-subscription-";
inline constexpr std::string_view kMqttWillPrefix = "mqtt-will-";
// The names of the queues with QueuePurpose::kState begin like this, and errors name their owner.
inline constexpr std::string_view kStateQueuePrefix = "amq.mqtt.", kOwnerOfStateQueues = "MQTT";

inline QueueTraits traits_of(const QueueRecord& queue) {
  if (queue.name.starts_with(kMqttSubscriptionPrefix)) {
    return {.takes_paths = true,
            .tells_expiry = true,
            .has_short_backlog = queue.exclusive && queue.name.ends_with("qos0")};
  }
  if (queue.name.starts_with(kMqttWillPrefix) && queue.arguments.find("x-expires"))
    return {.is_exported = false};
  return {};
}

}  // namespace coney
