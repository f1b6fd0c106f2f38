#include "persistence/recovery/missing_chunks.h"

#include <algorithm>
#include <cassert>

namespace coney {
namespace {

// A repair holds all messages of a placeholder in memory, and their sizes are unknown.
constexpr std::uint64_t kMostPerPlaceholder = 128;

// Assumes that the missing messages are as large as the others.
std::uint64_t messages_per_placeholder(const RecoveredQueue& queue) {
  std::uint64_t count = queue.messages.size(), bytes = 0;
  for (const RecoveredMessage& message : queue.messages) bytes += message.payload->size();
  for (const RecoveredChunk& chunk : queue.chunks) {
    count += chunk.written;
    bytes += chunk.place.length;
  }
  if (bytes == 0) return kMostPerPlaceholder;
  return std::clamp<std::uint64_t>(kChunkTargetBytes * count / bytes, 1, kMostPerPlaceholder);
}

}  // namespace

void add_placeholders(const std::vector<PositionRange>& missing, RecoveredQueue& queue) {
  if (missing.empty()) return;
  const std::uint64_t step = messages_per_placeholder(queue);
  assert(step >= 1 && step <= kMostPerPlaceholder);
  const ChunkRef nowhere{
      std::make_shared<SegmentFile>(SegmentStream::kDurable, SegmentNumber{}, "")};
  for (const PositionRange& range : missing) {
    for (QueuePosition first = range.first; first <= range.last; first += step) {
      const auto count = static_cast<std::uint32_t>(std::min(step, range.last - first + 1));
      queue.chunks.push_back({nowhere, {first, first + count - 1}, count, count, {}, {}});
    }
  }
  std::ranges::sort(queue.chunks, {},
                    [](const RecoveredChunk& chunk) { return chunk.positions.first; });
}

}  // namespace coney
