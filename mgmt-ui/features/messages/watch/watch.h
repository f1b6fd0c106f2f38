#pragma once
// One node's part of a watch. The shards share it with the management, and only its recording
// changes.

#include <memory>
#include <string>

#include "mgmt-ui/features/messages/watch/order.h"
#include "mgmt-ui/features/messages/watch/recording.h"
#include "mgmt-ui/features/messages/watch/viewer.h"

namespace coney::management::watch {

struct Watch {
  const std::string id, vhost;
  const std::string part;         // Names this recording. A node that restarts begins a new one.
  const std::int64_t started_at;  // In milliseconds since 1970, by the clock of the first node.
  const bool is_late;             // This node has missed the beginning.
  const Order order;
  const OwnerRights owner;
  const NodeRequest request;  // The request that has started it, for other nodes.
  Recording recording;
};
using WatchPtr = std::shared_ptr<Watch>;

}  // namespace coney::management::watch
