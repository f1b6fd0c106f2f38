#pragma once
// What a node knows of a replicated queue without asking its leader, so that a reader need not wake
// an idle group. The queue's shard writes it, and any thread may read it.

#include <atomic>
#include <cstdint>

namespace coney {

struct QueuePulse {
  // Grows when the queue may have new messages.
  std::atomic<std::uint64_t> changes{0};
  // Grows when the queue may have lost its last messages, and may use their positions again.
  std::atomic<std::uint64_t> history{0};
  // Publishers have to wait for the disk of another node.
  std::atomic<bool> has_disk_alarm{false};
};

}  // namespace coney
