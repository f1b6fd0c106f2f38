#pragma once
// Publishes for a client or an operator who waits for an answer.

#include <vector>

#include "broker/queue/interfaces/queue_host.h"

namespace coney {

class Shard;

// Wraps the callback of Shard::publish_to() or transfer(). It answers that nothing was taken when a
// replicated queue has found no majority for 25 seconds. The messages may still arrive afterwards.
// Call it on the shard's thread.
QueueHost::ThenPublished in_time(Shard& shard, QueueHost::ThenPublished then);

}  // namespace coney
