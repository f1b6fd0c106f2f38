#pragma once
// Placeholders for messages that a replica's checkpoint lists, but that no file holds. Reading a
// placeholder fails as reading a damaged chunk does, so the replica asks the other replicas.

#include <vector>

#include "persistence/recovery/recovered_queue.h"

namespace coney {

// REQUIRES: `missing` ascends, and overlaps neither the chunks nor the messages of `queue`.
void add_placeholders(const std::vector<PositionRange>& missing, RecoveredQueue& queue);

}  // namespace coney
