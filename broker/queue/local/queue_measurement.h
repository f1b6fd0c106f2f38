#pragma once
// Computes the gauges of a classic or quorum queue. Used on the queue's shard.

#include "broker/model/stats/stats_event.h"

namespace coney {

class MessageQueue;

void measure_queue(MessageQueue& queue, QueueGauges& gauges);

}  // namespace coney
