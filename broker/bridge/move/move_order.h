#pragma once
// What the move of a whole broker has to fetch. It is a global parameter, so every node knows it,
// also after a restart. A value for any thread.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/topology/amqp_uri.h"
#include "broker/topology/catalog.h"

namespace coney::moving {

// RabbitMQ shows this as the name of the move's connections.
inline constexpr std::string_view kConnectionName = "Move to Coney";

// This global parameter exists while RabbitMQ may have clients.
inline constexpr std::string_view kClientsParameter = "coney.move_in.clients";

// The numbers are stored.
enum class Way : std::uint8_t {
  kConsume,
  kWithSections,  // Each message is first looked at over AMQP 1.0.
  kGet,           // The end of a consumer would delete the queue.
  kStream,
};

struct MovedQueue {
  Way way{};
  std::uint64_t messages_at_start = 0;
};

struct MoveOrder {
  std::uint64_t revision = 0;  // It changes with each start.
  std::string url, ca_file;    // Of the HTTP API, with the login.
  std::vector<std::string> amqp_uris, stream_uris;
  std::map<std::string, std::map<std::string, MovedQueue>> vhosts;
  std::vector<ParameterRecord> deferred;  // Shovels and upstreams, which start when the move ends.

  // Returns null if there is no move, or if its parameter is malformed.
  static std::shared_ptr<const MoveOrder> in(const Catalog& catalog);
  GlobalParameterRecord record() const;
};

// REQUIRES: the URIs are those of a MoveOrder.
std::vector<AmqpUri> uris_of_vhost(const std::vector<std::string>& uris, const std::string& vhost);

}  // namespace coney::moving
