#pragma once
// The names of MQTT's queues. Those of subscriptions and wills are RabbitMQ's.

#include <string_view>

#include "broker/model/arguments/queue_traits.h"
#include "persistence/definitions/records.h"

namespace coney {

// These two have QueuePurpose::kState.
inline constexpr std::string_view kMqttSessionsQueue = "amq.mqtt.sessions";
inline constexpr std::string_view kMqttRetainedQueue = "amq.mqtt.retained";
// The type that operators see for a queue that is_mqtt_qos0_queue(). It is a classic queue.
inline constexpr std::string_view kMqttQos0Type = "rabbit_mqtt_qos0_queue";

inline bool is_mqtt_subscription(const QueueRecord& queue) {
  return queue.name.starts_with(kMqttSubscriptionPrefix);
}

// The QoS 0 queue of a session that ends with its connection. It keeps only a short backlog.
inline bool is_mqtt_qos0_queue(const QueueRecord& queue) {
  return traits_of(queue).has_short_backlog;
}

}  // namespace coney
