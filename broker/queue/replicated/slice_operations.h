#pragma once
// Turns a slice of a queue's messages into the form in which replicas send them to each other.

#include <cstdint>

#include "broker/queue/interfaces/browsing.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

// Returns one publish operation for each message at `positions`, which include their level. A run
// that only begins there has no bytes; it tells the receiver that these positions lack nothing.
OperationWriter operations_of(const BrowseSlice& slice, PositionRange positions = {0, UINT64_MAX});

}  // namespace coney
