#pragma once
// The names of MQTT's queues. Those of subscriptions and wills are RabbitMQ's.

#include <string_view>

#include "persistence/definitions/records.h"

namespace coney {

// The client id and "qos0" or "qos1" follow. A shared subscription has "$share/GROUP/FILTER".
inline constexpr std::string_view kMqttSubscriptionPrefix = "mqtt-subscription-";
inline constexpr std::string_view kMqttWillPrefix = "mqtt-will-";
// These two have QueuePurpose::kMqttState.
inline constexpr std::string_view kMqttSessionsQueue = "amq.mqtt.sessions";
inline constexpr std::string_view kMqttRetainedQueue = "amq.mqtt.retained";
// The type that operators see for a queue that is_mqtt_qos0_queue(). It is a classic queue.
inline constexpr std::string_view kMqttQos0Type = "rabbit_mqtt_qos0_queue";

inline bool is_mqtt_subscription(const QueueRecord& queue) {
  return queue.name.starts_with(kMqttSubscriptionPrefix);
}

// The queue that shows a delayed will until it is due.
inline bool is_mqtt_will_queue(const QueueRecord& queue) {
  return queue.name.starts_with(kMqttWillPrefix) && queue.arguments.find("x-expires") != nullptr;
}

// The QoS 0 queue of a session that ends with its connection. It keeps only a short backlog.
inline bool is_mqtt_qos0_queue(const QueueRecord& queue) {
  return queue.exclusive && is_mqtt_subscription(queue) && queue.name.ends_with("qos0");
}

}  // namespace coney
