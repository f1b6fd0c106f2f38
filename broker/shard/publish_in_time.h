#pragma once
// Publishes for a client or an operator who waits for an answer.

#include <vector>

#include "broker/queue/interfaces/queue_host.h"

namespace coney {

class Shard;

// As Shard::publish_to(), but answers that nothing was taken when a replicated queue has found no
// majority for 25 seconds. The messages may still arrive afterwards. Call it on the shard's thread.
void publish_in_time(Shard& shard, QueueId queue, std::vector<MessageRef> messages,
                     QueueHost::ThenPublished then);

}  // namespace coney
