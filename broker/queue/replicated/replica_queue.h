#pragma once
// A node's own copy of a replicated queue: a MessageQueue or a StreamQueue, with its Raft replica.

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/replica.h"

namespace coney {

// The consumers of a queue, and the messages that its clients hold.
struct QueueClients {
  struct Held {
    QueuePosition position = 0;
    std::optional<ConsumerKey> consumer;  // None after a basic.get or a basic.cancel.
  };
  std::vector<QueueCore::Subscription> consumers;
  std::vector<Held> held;  // In ascending order.
};

struct ReplicaQueue {
  std::unique_ptr<Queue> queue;
  Replica* replica = nullptr;  // Owned by `queue`.
  QueueClients clients{};  // The clients of a queue that was in use, which its proxy takes over.
};

// Creates an empty replica.
using MakeReplicaQueue = std::function<ReplicaQueue(QueueSettingsPtr, ReplicaPlacement)>;

}  // namespace coney
