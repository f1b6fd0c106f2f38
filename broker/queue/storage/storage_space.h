#pragma once
// What the disk is used for, and what keeps it from being given back: plain values for whoever
// asks.

#include <cstdint>
#include <vector>

#include "broker/queue/paging/queue_space.h"
#include "persistence/log/log.h"
#include "persistence/segments/segment_store.h"

namespace coney {

// Found since the start of the broker; the bytes are in quarantine/.
struct DamageCounts {
  std::uint64_t log_blocks = 0;
  std::uint64_t log_records = 0;  // that were lost with them, as far as they can be counted
  std::uint64_t chunks = 0;
  std::uint64_t chunk_bytes = 0;
  std::uint64_t messages = 0;          // in damaged chunks, as far as they can be counted
  std::uint64_t incomplete_files = 0;  // Files that were missing or too short at the start.
};

struct StorageSpace {
  SpaceView segments;
  LogStatus log;
  DamageCounts damage;
  // Those that have most on each shard, most first; some seconds old.
  std::vector<QueueSpace> queues;
};

}  // namespace coney
