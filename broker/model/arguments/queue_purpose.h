#pragma once
// An exchange that has to remember something keeps it in a quorum queue of its own, and so on disk
// and on several nodes. The name of that queue says whose it is, and what for. MQTT keeps
// its sessions and retained messages in two such queues, which belong to no exchange.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace coney {

// In the order in which a message passes them.
enum class QueuePurpose : std::uint8_t { kClients, kDeduplication, kDelay, kHistory, kMqttState };

inline constexpr std::array kPurposesOfExchanges = {QueuePurpose::kDeduplication,
                                                    QueuePurpose::kDelay, QueuePurpose::kHistory};

constexpr std::string_view prefix_of(QueuePurpose purpose) {
  constexpr std::array<std::string_view, 5> kPrefixes = {"", "amq.deduplicated.", "amq.delayed.",
                                                         "amq.history.", "amq.mqtt."};
  return kPrefixes[static_cast<std::size_t>(purpose)];
}

inline std::string queue_of_exchange(QueuePurpose purpose, std::string_view exchange) {
  return std::string(prefix_of(purpose)).append(exchange);
}
constexpr std::string_view exchange_of_queue(QueuePurpose purpose, std::string_view queue) {
  return queue.substr(prefix_of(purpose).size());
}

constexpr QueuePurpose purpose_of(std::string_view queue, bool is_quorum) {
  for (const QueuePurpose purpose : kPurposesOfExchanges) {
    if (is_quorum && queue.starts_with(prefix_of(purpose))) return purpose;
  }
  const bool is_of_mqtt = is_quorum && queue.starts_with(prefix_of(QueuePurpose::kMqttState));
  return is_of_mqtt ? QueuePurpose::kMqttState : QueuePurpose::kClients;
}

}  // namespace coney
