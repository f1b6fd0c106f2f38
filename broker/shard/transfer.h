#pragma once
// The one way to put existing messages into a queue: for moves, replays and the move from RabbitMQ.
// A message keeps its exchange, routing key and properties, and is not routed. Unlike a publish, it
// is never dropped as a duplicate, and a full queue refuses it without making a dead letter. The
// caller has checked its user's rights, and lets go only of what the answer names as taken.

#include <vector>

#include "broker/shard/shard.h"

namespace coney {

// Call it on the shard's thread, on which `then` is called too. It waits for a queue's majority.
void transfer(Shard& shard, QueueId queue, std::vector<MessageRef> messages,
              const QueueHost::ThenPublished& then, Transfer marks = {});

}  // namespace coney
