#pragma once
// What holds the memory of this node, in bytes. The parts add up to the memory in use.

#include <algorithm>
#include <cstdint>

#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

struct MemoryParts {
  std::uint64_t classic_queues = 0, quorum_queues = 0;  // Without their messages.
  std::uint64_t streams = 0, messages = 0, retained = 0, statistics = 0, other = 0;
};

// The messages come last, because their count is too high if queues share them.
inline MemoryParts memory_parts_of(const Statistics& statistics) {
  constexpr std::uint64_t kMostOfQueue = 2048;  // The rest of a queue's memory is its cache.
  const ResourceStatus& resources = statistics.node().last().resources;
  MemoryParts parts{.other = resources.memory_used};
  const auto add = [&parts](std::uint64_t& part, std::uint64_t bytes) {
    part += std::min(bytes, parts.other);
    parts.other -= std::min(bytes, parts.other);
  };
  statistics.own().for_each_queue([&](const QueueStats& queue) {
    const std::string& type = queue.record->type;
    add(type == "quorum"   ? parts.quorum_queues
        : type == "stream" ? parts.streams
                           : parts.classic_queues,
        std::min(queue.gauges.memory, kMostOfQueue));
  });
  add(parts.statistics, statistics.own().budget().used());
  add(parts.retained, resources.cached_retained);
  add(parts.streams, resources.cached_by_streams);
  add(parts.messages, resources.cached_by_queues);
  return parts;
}

}  // namespace coney::management
