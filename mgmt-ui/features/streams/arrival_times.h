#pragma once
// Finds out when the messages at some offsets of a stream have arrived. Each of these questions can
// make the stream read from its disk, so few are asked at once, and for a limited time. Used by the
// management's thread.

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "mgmt-ui/views/services/services.h"

namespace coney::management {

// Milliseconds since 1970 by offset. An offset is missing if its time was not found.
using ArrivalTimes = std::map<std::uint64_t, std::uint64_t>;

// Asks in the order of `offsets`, and for each of them once. Calls `then` exactly once.
void find_arrival_times(Services& services, QueueId stream, std::vector<std::uint64_t> offsets,
                        std::function<void(const ArrivalTimes&)> then);

}  // namespace coney::management
