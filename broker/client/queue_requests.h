#pragma once
// A client's requests to declare, purge and delete queues. An error goes to the client. Otherwise
// `then` is called, which may be at once. A request may have to be repeated; see
// ClientScope::passes() and ClientRequests::put_off(). Used on the connection's shard.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/client/client_scope.h"

namespace coney {

struct QueueCounts {
  std::string name;
  std::uint64_t messages = 0;
  std::uint32_t consumers = 0;
};
// If it is null, an existing queue is not asked for its counts.
using ThenCounted = std::function<void(const QueueCounts&)>;
using ThenRemoved = std::function<void(std::uint64_t messages)>;

// If the record has no name, the broker makes one that begins with `prefix`. Returns the name as
// soon as the request has passed its checks, which is before the queue exists.
std::optional<std::string> declare_queue(ClientScope& client, QueueRecord record, ThenCounted then,
                                         std::string_view prefix = "amq.gen-");
// Returns whether the queue exists and the client may use it.
bool declare_queue_passively(ClientScope& client, const std::string& name, const ThenCounted& then);
void purge_queue(ClientScope& client, const std::string& name, ThenRemoved then);
// A queue that does not exist is no error.
void delete_queue(ClientScope& client, const std::string& name, DeleteCall call,
                  const ThenRemoved& then);

}  // namespace coney
