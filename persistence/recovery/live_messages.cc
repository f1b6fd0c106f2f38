#include "persistence/recovery/live_messages.h"

#include "persistence/recovery/position_set.h"
#include "persistence/segments/segment_directory.h"

namespace coney {

StorageResult<std::optional<Chunk>> LiveMessages::next() {
  while (builder_.empty()) {
    add_from_log();
    if (!builder_.empty()) break;
    if (chunk_ == queue_.chunks.size()) return std::optional<Chunk>();
    if (const auto added = add_from(queue_.chunks[chunk_++]); !added) return added.error();
  }
  return std::optional(builder_.finish(lane_, SegmentStream::kDurable));
}

void LiveMessages::add_from_log() {
  const QueuePosition end =
      chunk_ == queue_.chunks.size() ? UINT64_MAX : queue_.chunks[chunk_].positions.first;
  for (; message_ != queue_.messages.size(); ++message_) {
    const RecoveredMessage& message = queue_.messages[message_];
    if (message.position >= end || !builder_.has_room_for(message.payload->size())) return;
    builder_.add(message.position, /*persistent=*/true, message.facts, *message.payload, {});
  }
}

StorageResult<void> LiveMessages::add_from(const RecoveredChunk& from) {
  const StorageError missing{StorageErrorCode::kCorrupt, "no segment file has these messages"};
  if (is_placeholder(from.place)) return missing;
  auto bytes = read_chunk_bytes(files_, from.place);
  if (!bytes) return bytes.error();
  const auto chunk = Chunk::parse(std::move(*bytes));
  if (!chunk) return chunk.error();
  if (chunk->header().queue != lane_) return missing;
  PositionSet lives;
  for (const PositionRange& range : from.lives) lives.add(range);
  PositionCounts counts;
  for (const CountedRange& range : from.counts) counts.raise(range.positions, range.counts);
  ChunkEntry entry;
  for (ChunkReader reader = chunk->read(); reader.next(entry);) {
    if (entry.left_out || (!from.lives.empty() && !lives.contains(entry.position))) continue;
    for (const CountedRange& known : counts.in({entry.position, entry.position})) {
      entry.facts.counts = entry.facts.counts.highest(known.counts);
      entry.facts.redelivered = true;
    }
    builder_.add(entry.position, /*persistent=*/true, entry.facts, entry.payload, {});
  }
  return {};
}

}  // namespace coney
