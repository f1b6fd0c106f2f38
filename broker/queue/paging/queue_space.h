#pragma once

#include <cstdint>

#include "broker/ids.h"

namespace coney {

// What a queue has in segment files.
struct QueueSpace {
  QueueId queue;
  std::uint64_t live_bytes = 0;  // of its chunks
  std::uint64_t chunks = 0;
  std::uint64_t files = 0;       // in which they are: these stay because of it, among others
  std::uint64_t file_bytes = 0;  // of those files on the disk
};

}  // namespace coney
