#include "broker/queue/replicated/slice_operations.h"

#include "broker/model/message/stored_message.h"

namespace coney {

OperationWriter operations_of(const BrowseSlice& slice, PositionRange positions) {
  OperationWriter operations;
  const auto add = [&](QueuePosition position, const MessageFacts& facts, std::string_view prefix,
                       std::string_view data) {
    if (position < positions.first || position - facts.further > positions.last) return;
    if (position > positions.last) prefix = data = {};
    operations.add(PublishOperation{position, {}, facts, prefix, data});
  };
  if (!slice.chunk) {
    for (const BrowsedMessage& each : slice.messages) {
      const StoredMessage stored(*each.message);
      add(at_level(each.place.level, each.place.position), each.facts, stored.prefix(),
          stored.data());
    }
    return operations;
  }
  // A message of a newer program is passed on as it is, or the other replica would lack it.
  const ChunkView& view = slice.chunk->view;
  ChunkEntry entry;
  for (ChunkReader reader = view.bytes->read(); reader.next(entry);) {
    const std::string_view stored = entry.payload;
    if (!view.has(entry)) continue;
    if (!StoredMessage::is_of_later_version(stored) && !StoredMessage::decode(stored, true))
      continue;
    add(at_level(slice.chunk->level, entry.position), view.facts_of(entry),
        stored.substr(0, StoredMessage::kPrefixSize), stored.substr(StoredMessage::kPrefixSize));
  }
  return operations;
}

}  // namespace coney
