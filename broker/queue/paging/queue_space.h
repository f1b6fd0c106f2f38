#pragma once

#include <cstdint>

#include "broker/base/ids.h"

namespace coney {

// The space that a queue uses in segment files.
struct QueueSpace {
  QueueId queue;
  std::uint64_t live_bytes = 0;  // of its chunks
  std::uint64_t chunks = 0;
  std::uint64_t files = 0;       // The files with these chunks, which other queues may use too.
  std::uint64_t file_bytes = 0;  // The size of those files on disk.
};

}  // namespace coney
