#pragma once
// An exchange that has to remember something keeps it in a quorum queue of its own, and so on disk
// and on several nodes. The name of that queue says whose it is, and what for. A protocol may
// keep its state in such queues too, which are hidden and belong to no exchange.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/model/arguments/queue_traits.h"

namespace coney {

// In the order in which a message passes them.
enum class QueuePurpose : std::uint8_t { kClients, kDeduplication, kDelay, kHistory, kState };

inline constexpr std::array kPurposesOfExchanges = {QueuePurpose::kDeduplication,
                                                    QueuePurpose::kDelay, QueuePurpose::kHistory};

constexpr std::string_view prefix_of(QueuePurpose purpose) {
  constexpr std::array<std::string_view, 5> kPrefixes = {"", "amq.deduplicated.", "amq.delayed.",
                                                         "amq.history.", kStateQueuePrefix};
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
  const bool has_state = is_quorum && queue.starts_with(prefix_of(QueuePurpose::kState));
  return has_state ? QueuePurpose::kState : QueuePurpose::kClients;
}

}  // namespace coney
