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
  // It belongs to a session, whose end deletes it. Its x-expires is only for the case that the
  // session is forgotten, and waits until the cluster can have given up the client's node.
  bool is_of_session = false;
  // Its subscriber has accepted that messages get lost.
  bool is_lossy = false;
};

inline constexpr std::string_view kMqttSubscriptionPrefix = "mqtt-subscription-";
inline constexpr std::string_view kMqttWillPrefix = "mqtt-will-";
// The names of the queues with QueuePurpose::kState begin like this, and errors name their owner.
inline constexpr std::string_view kStateQueuePrefix = "amq.mqtt.", kOwnerOfStateQueues = "MQTT";

inline QueueTraits traits_of(const QueueRecord& queue) {
  if (queue.name.starts_with(kMqttSubscriptionPrefix)) {
    return {.takes_paths = true,
            .tells_expiry = true,
            .has_short_backlog = queue.exclusive && queue.name.ends_with("qos0"),
            .is_of_session = true,
            .is_lossy = queue.name.ends_with("qos0")};
  }
  if (queue.name.starts_with(kMqttWillPrefix) && queue.arguments.find("x-expires"))
    return {.is_exported = false};
  return {};
}

// The name of the other queue of the same session. It is empty if there can be none.
inline std::string companion_of(const QueueRecord& queue) {
  const QueueTraits traits = traits_of(queue);
  if (!traits.is_of_session || queue.exclusive ||
      !(traits.is_lossy || queue.name.ends_with("qos1")))
    return {};
  return queue.name.substr(0, queue.name.size() - 1) + (traits.is_lossy ? '1' : '0');
}

}  // namespace coney
