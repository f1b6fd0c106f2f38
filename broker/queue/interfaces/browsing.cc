#include "broker/queue/interfaces/browsing.h"

#include <algorithm>

#include "broker/model/message/stored_message.h"
#include "broker/queue/interfaces/queue_host.h"

namespace coney {

MessageAge age_of(std::optional<ArrivalTimes::Span> arrival, std::uint64_t now) {
  if (!arrival) return {.least = now};
  // A tick is the last one there was: the next comes up to two intervals after its beginning.
  constexpr std::uint64_t kTick = QueueHost::kTickInterval.count();
  const std::uint64_t first = arrival->first * kTick;
  const std::uint64_t last = (std::uint64_t{arrival->last} + 2) * kTick;
  return {now - std::min(now, last), now - std::min(now, first)};
}

namespace {

MessageAge age_in(const BrowsedChunk& chunk, const ChunkEntry& entry) {
  if (!chunk.stream) return age_of(chunk.arrivals.of(entry.position), chunk.now);
  const std::uint64_t age = chunk.now - std::min(chunk.now, entry.facts.time);
  return {age, age};
}

}  // namespace

std::vector<BrowsedMessage> messages_of(const BrowsedChunk& chunk, std::uint64_t& unreadable) {
  std::vector<BrowsedMessage> messages;
  messages.reserve(std::min(chunk.view.bytes->header().count, kChunkTargetMessages));
  ChunkEntry entry;
  for (ChunkReader reader = chunk.view.bytes->read(); reader.next(entry);) {
    if (!chunk.view.has(entry)) continue;
    MessageRef message = StoredMessage::decode(entry.payload, entry.persistent || chunk.stream);
    if (!message) {
      ++unreadable;
      continue;
    }
    messages.push_back({.place = {chunk.level, entry.position},
                        .message = std::move(message),
                        .facts = chunk.view.facts_of(entry),
                        .on_disk = true,
                        .age = age_in(chunk, entry)});
  }
  return messages;
}

}  // namespace coney
