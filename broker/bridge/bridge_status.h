#pragma once
// How a shovel or a federation link is. A value for any thread.

#include <cstdint>
#include <string>

#include "amqp/table.h"

namespace coney {

// The shovels of a move from RabbitMQ have this prefix. They report the length of their source.
inline constexpr std::string_view kMoveShovelPrefix = "move ";

enum class BridgeKind : std::uint8_t {
  kShovel,
  kExchangeLink,
  kQueueLink,
  kQueueFetch,
  kStreamCopy
};

inline bool is_part_of_move(BridgeKind kind) {
  return kind >= BridgeKind::kQueueFetch;
}

struct BridgeStatus {
  enum class State : std::uint8_t { kStarting, kRunning, kFailed };

  std::string id;  // of its plan
  BridgeKind kind{};
  std::string vhost;  // empty: a static shovel
  State state{};
  std::uint64_t since = 0;  // seconds since 1970
  amqp::Table fields;       // as RabbitMQ's management API has them; no secrets
};

}  // namespace coney
